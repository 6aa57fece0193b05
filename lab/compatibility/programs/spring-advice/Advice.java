package advice;

import io.claviger.LockClient;
import io.claviger.spring.Locked;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.Payload;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.core.annotation.Order;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.stereotype.Component;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.validation.annotation.Validated;

/** Each kind of advice says whether it runs under the lock. The application has no code for meters. */
@SpringBootApplication
@EnableMethodSecurity
@EnableTransactionManagement
public class Advice {
    static LockClient client;

    static void report(String step) {
        System.out.println("  " + step + (client.holders("invoice").isEmpty() ? "" : ", under the lock"));
    }

    @Component("rights")
    public static class Rights {
        public boolean allow(String user) {
            report("security");
            return user.equals("owner");
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @Constraint(validatedBy = IsKnown.class)
    public @interface Known {
        String message() default "is unknown";

        Class<?>[] groups() default {};

        Class<? extends Payload>[] payload() default {};
    }

    public static class IsKnown implements ConstraintValidator<Known, String> {
        @Override
        public boolean isValid(String user, ConstraintValidatorContext context) {
            report("validation");
            return true;
        }
    }

    @Aspect
    @Component
    @Order(999)
    static class Early {
        @Before("execution(* advice..Invoices.*(..))")
        void before() {
            report("aspect with order 999");
        }
    }

    @Aspect
    @Component
    @Order(1000)
    static class Late {
        @Before("execution(* advice..Invoices.*(..))")
        void before() {
            report("aspect with order 1000");
        }
    }

    @Component
    static class Transactions extends AbstractPlatformTransactionManager {
        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            report("begin");
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            report("commit");
        }

        @Override
        protected void doRollback(DefaultTransactionStatus status) {
            report("rollback");
        }
    }

    @Component
    @Validated
    @Transactional
    @PreAuthorize("@rights.allow(#user)")
    public static class Invoices {
        @Locked("invoice")
        public void edit(@Known String user) {
            report("method");
        }

        @Locked(value = "invoice", once = "7")
        public String send(@Known String user) {
            report("method");
            return "receipt";
        }
    }

    public static void main(String[] args) {
        try (var context = SpringApplication.run(Advice.class, "--claviger.url=local:")) {
            client = context.getBean(LockClient.class);
            Invoices invoices = context.getBean(Invoices.class);
            System.out.println("plain lock");
            invoices.edit("owner");
            long count = context.getBean(MeterRegistry.class).find("claviger.lock.acquire").timers().stream()
                    .mapToLong(Timer::count)
                    .sum();
            System.out.println("counted requests: " + count);
            for (String user : List.of("owner", "owner", "stranger")) {
                System.out.println("job of the " + user);
                try {
                    report(invoices.send(user));
                } catch (AccessDeniedException denial) {
                    report("denied");
                }
            }
        }
    }
}
