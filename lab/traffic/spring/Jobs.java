package traffic;

import io.claviger.spring.Locked;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The methods with {@code @Locked}. Each runs the work that its caller passes. */
public class Jobs {
    @Locked("plain/{#id}")
    @Transactional
    public String plain(long id, Work work) {
        return work.run();
    }

    @Locked(value = "onceNew/{#id}", once = "{#id}")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public String onceNew(long id, Work work) {
        return work.run();
    }

    @Locked(value = "receipt/{#id}", once = "{#id}", receipt = true)
    @Transactional
    public String receipt(long id, Work work) {
        return work.run();
    }

    @Locked(value = "receiptNew/{#id}", once = "{#id}", receipt = true)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public String receiptNew(long id, Work work) {
        return work.run();
    }
}
