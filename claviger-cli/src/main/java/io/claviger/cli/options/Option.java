package io.claviger.cli.options;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import picocli.CommandLine.ITypeConverter;

/** Marks the field that receives the value of an option. A boolean field is a flag. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Option {
    /** The name with its dashes, such as {@code --wait}. */
    String name();

    /** The word that stands for the value in the help, such as {@code FILE}. A flag has none. */
    String label() default "";

    String description();

    /** Whether the help and the completions leave the option out. */
    boolean hidden() default false;

    /** The default as a user would write it. If it is empty, the field keeps its initial value. */
    String defaultValue() default "";

    /** Converts the text into the value, if the converter for the type of the field does not fit. */
    Class<? extends ITypeConverter<?>>[] converter() default {};
}
