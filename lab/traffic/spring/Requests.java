package traffic;

import io.claviger.spring.Idempotent;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The methods with {@code @Idempotent}. */
public class Requests {
    @Idempotent(value = "idempotent/{#id}", request = "null")
    @Transactional
    public String idempotent(long id, Work work) {
        return work.run();
    }

    @Idempotent(value = "idempotentNew/{#id}", request = "null")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public String idempotentNew(long id, Work work) {
        return work.run();
    }
}
