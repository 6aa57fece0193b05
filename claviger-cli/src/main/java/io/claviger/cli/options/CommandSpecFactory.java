package io.claviger.cli.options;

import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.IGetter;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Translates the annotations of this package into picocli's model of a command.
 *
 * <p>picocli has annotations for the same purpose, but they slow each start. Java generates a class for each type of
 * annotation, and picocli's types have dozens of attributes.
 */
public final class CommandSpecFactory {
    private CommandSpecFactory() {}

    /**
     * Returns the model of a class with {@link CommandDefinition}, and of its sub-commands.
     *
     * @param factory creates the object of a command
     */
    public static CommandSpec ofCommand(Class<?> type, Function<Class<?>, Object> factory) {
        CommandDefinition declared = type.getAnnotation(CommandDefinition.class);
        CommandSpec command = ofFields(factory.apply(type), List.of(declared.refusedOptions()))
                .name(declared.name())
                .exitCodeOnInvalidInput(declared.usageStatus());
        command.usageMessage()
                .header(declared.header())
                .customSynopsis(declared.usage())
                .description(declared.description())
                .commandListHeading("%nCommands%n")
                .footer(declared.footer())
                .hidden(declared.hidden());
        for (Class<?> subtype : declared.subcommands()) {
            CommandSpec subcommand = ofCommand(subtype, factory);
            command.addSubcommand(subcommand.name(), subcommand);
        }
        return command;
    }

    /**
     * Reads the annotations of a command's fields in another thread, while the caller loads picocli. Java generates their
     * classes only once.
     */
    public static void readAhead(Class<?> type) {
        Thread reader = new Thread(
                () -> {
                    for (Field field : type.getDeclaredFields()) {
                        var unused = field.getAnnotations();
                    }
                    var unused = type.getAnnotations();
                },
                "read-ahead");
        reader.setDaemon(true);
        reader.start();
    }

    /**
     * Returns the model of the options and arguments of an object. A field of the type {@link CommandSpec} receives this
     * model.
     */
    public static CommandSpec ofFields(Object owner) {
        return ofFields(owner, List.of());
    }

    private static CommandSpec ofFields(Object owner, List<String> hidden) {
        CommandSpec model = CommandSpec.wrapWithoutInspection(owner);
        addFields(owner.getClass(), owner, model, hidden);
        return model;
    }

    /** Adds the fields of the base classes first, because the help has this order. */
    private static void addFields(Class<?> type, Object owner, CommandSpec model, List<String> hidden) {
        if (type.getSuperclass() != Object.class) {
            addFields(type.getSuperclass(), owner, model, hidden);
        }
        for (Field field : type.getDeclaredFields()) {
            FieldBinding binding = new FieldBinding(owner, field);
            if (field.isAnnotationPresent(Option.class)) {
                model.addOption(option(field.getAnnotation(Option.class), binding, hidden));
            } else if (field.isAnnotationPresent(Argument.class)) {
                model.addPositional(argument(field.getAnnotation(Argument.class), binding));
            } else if (field.isAnnotationPresent(OptionGroup.class)) {
                model.addMixin(field.getName(), ofFields(binding.get(), hidden));
            } else if (field.getType() == CommandSpec.class) {
                binding.set(model);
            }
        }
    }

    private static OptionSpec option(Option declared, FieldBinding binding, List<String> hidden) {
        OptionSpec.Builder option = OptionSpec.builder(declared.name())
                .paramLabel(declared.label())
                .description(declared.description())
                .hidden(declared.hidden() || hidden.contains(declared.name()))
                .defaultValue(declared.defaultValue().isEmpty() ? null : declared.defaultValue())
                // A flag has one value too. ArgumentRules adds it if the user leaves it out.
                .arity("1")
                .userObject(binding.field())
                .type(binding.field().getType())
                .auxiliaryTypes(binding.valueType())
                .initialValue(binding.get())
                .getter(binding)
                .setter(binding);
        for (var converter : declared.converter()) {
            option.converters(create(converter));
        }
        return option.build();
    }

    private static PositionalParamSpec argument(Argument declared, FieldBinding binding) {
        String end = binding.field().getType() == List.class ? "..*" : "";
        return PositionalParamSpec.builder()
                .paramLabel(declared.label())
                .index(declared.index() + end)
                .arity((declared.optional() ? "0.." : "1..") + (end.isEmpty() ? "1" : "*"))
                .required(!declared.optional())
                .type(binding.field().getType())
                .auxiliaryTypes(binding.valueType())
                .initialValue(binding.get())
                .getter(binding)
                .setter(binding)
                .build();
    }

    private static <T> T create(Class<T> type) {
        try {
            return CommandLine.defaultFactory().create(type);
        } catch (Exception e) {
            throw new IllegalStateException("cannot create " + type, e);
        }
    }

    /** Binds an option or argument to a field of one object. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // picocli's interfaces have these signatures.
    private record FieldBinding(Object owner, Field field) implements IGetter, ISetter {
        /** Returns the type of the field, or that of the values in its list or optional. */
        Class<?> valueType() {
            return field.getGenericType() instanceof ParameterizedType container
                    ? (Class<?>) container.getActualTypeArguments()[0]
                    : field.getType();
        }

        @Override
        public <T> T get() {
            try {
                field.setAccessible(true);
                return (T) field.get(owner);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot read " + field, e);
            }
        }

        @Override
        public <T> T set(T value) {
            T previous = get();
            try {
                field.set(owner, value);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot set " + field, e);
            }
            return previous;
        }
    }
}
