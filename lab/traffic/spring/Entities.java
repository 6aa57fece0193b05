package traffic;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.hibernate.annotations.TenantId;

/** The rows of the table {@code journal}, with and without a column for their tenant. */
final class Entities {
    private Entities() {}

    @Entity(name = "Entry")
    @Table(name = "journal")
    public static class Entry {
        @Id
        public String id;
    }

    @Entity(name = "TenantEntry")
    @Table(name = "journal")
    public static class TenantEntry {
        @Id
        public String id;

        @TenantId
        public String tenant;
    }

    static Object create(Stack stack, String id) {
        if (stack.has(Stack.Word.COLUMN)) {
            TenantEntry row = new TenantEntry();
            row.id = id;
            return row;
        }
        Entry row = new Entry();
        row.id = id;
        return row;
    }

    static Class<?> type(Stack stack) {
        return create(stack, "").getClass();
    }
}
