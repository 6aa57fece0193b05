package io.claviger.cli.options;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks the field that receives an argument without a name. A list receives all such arguments. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Argument {
    /** The word that stands for the argument in the usage, such as {@code NAME}. */
    String label();

    /** The position among the arguments of the command, from 0. */
    int index() default 0;

    boolean optional() default false;
}
