package spring;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.spring.Locked;
import java.util.List;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;
import org.springframework.transaction.annotation.Transactional;

/** A repository with a locked method of each kind. */
interface Tickets extends JpaRepository<Shop.Ticket, Long> {
    @Locked(value = "tickets/{#seatCount}", maxWait = "0s")
    long countBySeatCount(int seatCount);

    @Override
    @Locked(value = "tickets/{#id}", maxWait = "0s")
    boolean existsById(Long id);

    @Locked("tickets/{#id}")
    default List<String> heldLocks(long id) {
        return CurrentLeases.get().stream().map(Lease::name).toList();
    }

    @Locked(value = "seats/{#id}", once = "{#id}")
    @Transactional
    @Modifying
    @Query("UPDATE Ticket t SET t.seatCount = t.seatCount + 1 WHERE t.id = :id")
    void addSeat(long id);
}
