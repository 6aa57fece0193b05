package io.claviger.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets the transaction of a method commit only once for each key, and gives repeated calls the first result.
 *
 * <pre>{@code
 * @Idempotent(value = "booking/{#user}/{#key}", request = "#booking")
 * @Transactional
 * public VisitDto book(String user, String key, Booking booking) {
 *     return VisitDto.of(visits.save(booking.toVisit()));
 * }
 * }</pre>
 *
 * <p>A call takes a lock for its key, and commits a <i>receipt</i> together with its work. That needs the artifact
 * {@code claviger-fence}, and the table {@code claviger_receipt} in the database of the transaction. The locks can be in
 * any backend. A key stays used until its receipt is trimmed. <b>Only this one transaction is covered,</b> so calls to other
 * services can still repeat.
 *
 * <p><b>Blocks</b> while another call with the same key runs, up to {@link #maxWait}.
 *
 * <p><b>Transaction.</b> The method must begin its own with {@code @Transactional}, and must not return a future or a
 * publisher. It can have {@code @Async} if it returns nothing. Every exception rolls back, even a checked one, and the key
 * can then be used again. On MariaDB and MySQL, the call fails if the transaction has ended during the work, as after a
 * swallowed deadlock.
 *
 * <p><b>Result.</b> The application's Jackson writes the result after JPA's flush, and reads it as the declared return
 * type. If it exceeds 64 KiB, or does not give the same JSON after that, the call rolls back with an
 * {@link IllegalStateException}. A repeated call throws that exception if a later version of the class cannot read the
 * stored result, or seems to have renamed a property. It never repeats the work. The elements of a set can come back
 * in another order. If the elements of a collection or an {@code Optional} are of a subclass that Jackson cannot restore, the receipt
 * keeps the properties of their declared class, and a warning is logged. {@link IdempotentResult} tells a caller whether
 * its call was a repetition.
 *
 * <p><b>Failures.</b> If the reply to the commit is lost, the call asks the database, and returns the stored result. If
 * the database cannot tell, it throws an {@link io.claviger.IndeterminateException}. The exception of a step after the
 * commit, such as Kafka's own commit, reaches the caller although the work has committed. Repeating the call is safe,
 * unless the work commits by itself, as DDL does on MariaDB and MySQL.
 *
 * <p><b>Warnings.</b> The logger {@code io.claviger.spring.ReceiptWarnings} warns once of a key whose text may change, a listener
 * that acknowledges by hand, a {@code noRollbackFor}, and a result that Jackson cannot create. It does so at the start, or
 * at the first call that shows the problem.
 *
 * <p><b>Order.</b> Authorization, validation and {@linkplain Locked#ORDER early aspects} come first, even with
 * {@code claviger.lock-first=true}. The method can also have a {@link Locked} without {@code once} and {@code oncePer}, whose
 * lock is taken only if the work must run. As with that annotation, a call through {@code this} is not covered.
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
public @interface Idempotent {
    /**
     * The template of the key, with the syntax of {@link Locked#value}. Include the user, so that no user gets the result
     * of another. Each expression is a separate part of the key, whatever characters it contains.
     *
     * <p>A part is a single value, such as a text, a number or an ID. If it is null, blank or longer than 255 characters, the
     * call throws an {@link InvalidIdempotencyKeyException}. <b>Changing the text around the expressions makes all keys unused.</b>
     */
    String value();

    /**
     * A SpEL expression for the content of the request, such as {@code #booking}, or <code>{#id, #booking}</code> for several
     * values. If a used key comes with other content, the call throws an {@link IdempotencyKeyReusedException}. By default,
     * nothing is compared.
     *
     * <p>The receipt keeps only a hash, which is taken before the method runs. It covers the names and the values of all
     * fields, including those of write-only properties, the content of a {@code MultipartFile}, and the name of a class that has
     * a supertype of your own. It leaves out the order of sets and maps, the fields that are null or an empty {@code Optional}, and
     * those that Jackson is told never to set. If a setter or a constructor has a property without a field of that name, its
     * value could be in any field. In such a class, exclude a field with {@code @JsonIgnoreProperties}, not {@code @JsonIgnore}.
     * The same holds for a record that has a {@code @JsonAnySetter}, a builder, a deserializer, a mix-in, or a creator that takes
     * its whole value. A value that a form or your own code puts into an ignored field is not compared, even if that code is
     * a deserializer that an outer class names. Name such a value here if it must not differ.
     */
    String request() default "";

    /**
     * A SpEL expression that tells whether a call has a key, such as {@code !#key.isEmpty()}. It can use parameters and beans,
     * but not {@code #root}. If it is false, the call just
     * runs the method, as without this annotation: it evaluates neither the key nor the request, and writes no receipt. If it
     * is neither true nor false, the call throws an {@link IllegalArgumentException}. By default, each call needs a key.
     */
    String condition() default "";

    /**
     * How long a call waits for another one with the same key, such as {@code 5s}. After that, it throws a
     * {@link LockBusyException}. By default there is no limit.
     */
    String maxWait() default "";
}
