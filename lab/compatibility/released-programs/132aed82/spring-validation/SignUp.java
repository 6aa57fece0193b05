package signup;

import io.claviger.spring.Locked;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.Payload;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Component;
import org.springframework.validation.annotation.Validated;

/** A constraint refuses the names that exist. It is right only under the lock. */
@SpringBootApplication
public class SignUp {
    static final List<String> table = new CopyOnWriteArrayList<>();

    @Retention(RetentionPolicy.RUNTIME)
    @Constraint(validatedBy = IsUnused.class)
    public @interface Unused {
        String message() default "is taken";

        Class<?>[] groups() default {};

        Class<? extends Payload>[] payload() default {};
    }

    public static class IsUnused implements ConstraintValidator<Unused, String> {
        @Override
        public boolean isValid(String name, ConstraintValidatorContext context) {
            return !table.contains(name);
        }
    }

    @Component
    @Validated
    public static class Users {
        @Locked("user/{#name}")
        public boolean register(@Unused String name) throws InterruptedException {
            Thread.sleep(700);
            return table.add(name);
        }
    }

    public static void main(String[] args) throws InterruptedException {
        try (var context = SpringApplication.run(SignUp.class, "--claviger.url=local:")) {
            Callable<Boolean> request = () -> context.getBean(Users.class).register("guest");
            ExecutorService threads = Executors.newCachedThreadPool();
            threads.invokeAll(Collections.nCopies(4, request));
            threads.shutdown();
            System.out.println("users after four requests at once: " + table.size());
        }
    }
}
