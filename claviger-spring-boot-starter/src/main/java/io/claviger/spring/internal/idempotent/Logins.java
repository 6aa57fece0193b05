package io.claviger.spring.internal.idempotent;

import io.claviger.spring.internal.method.StableValues;
import java.lang.reflect.Field;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the logins of Spring Security. Used only if that is on the class path. */
final class Logins {
    private Logins() {}

    /**
     * Returns the user of this thread; empty if there is none, or if only the key can tell the user.
     *
     * @throws IllegalArgumentException if neither the login nor the key does
     */
    static Optional<CallingUser> current(IdempotencyKey key, String location) {
        Authentication login = SecurityContextHolder.getContext().getAuthentication();
        if (login == null || login.getName() == null) {
            return Optional.empty();
        }
        Optional<Object> unnamed = unstableUserOf(login);
        if (unnamed.isEmpty()) {
            return Optional.of(CallingUser.of(key, login.getName(), login instanceof AnonymousAuthenticationToken));
        }
        if (valuesOf(unnamed.get()).stream().noneMatch(value -> value != null && key.hasPart(value.toString()))) {
            throw new IllegalArgumentException(location + " cannot keep its result from other users, because a "
                    + unnamed.get().getClass().getSimpleName()
                    + " has no lasting name. Let that class implement Principal."
                    + " If the key tells the user, or if users share their keys, write anyUser = true");
        }
        return Optional.empty();
    }

    /** Returns the values that may identify a user, such as the ID in a record or among the claims of a token. */
    private static List<@Nullable Object> valuesOf(Object user) {
        List<@Nullable Object> values = new ArrayList<>();
        if (user instanceof Map<?, ?> claims) {
            values.addAll(claims.values());
        } else {
            ReflectionUtils.doWithFields(
                    user.getClass(), field -> values.add(field.get(user)), Field::trySetAccessible);
        }
        values.removeIf(value -> value != null && !hasLastingText(value));
        return values;
    }

    /** Spring Security takes the text of an application's own class of users for the name. Returns such a user. */
    static Optional<Object> unstableUserOf(Principal principal) {
        return Optional.ofNullable(principal instanceof Authentication login ? login.getPrincipal() : null)
                .filter(user -> !(user instanceof UserDetails
                        || user instanceof AuthenticatedPrincipal
                        || user instanceof Principal))
                .filter(user -> !hasLastingText(user) && user.toString().equals(principal.getName()));
    }

    private static boolean hasLastingText(Object value) {
        return StableValues.isStable(value)
                && !(value instanceof Map || value instanceof Collection)
                && ClassUtils.getMethod(value.getClass(), "toString").getDeclaringClass() != Object.class;
    }
}
