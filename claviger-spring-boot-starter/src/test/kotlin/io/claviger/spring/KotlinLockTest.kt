package io.claviger.spring

import io.claviger.LeaseLostException
import io.claviger.LossReason
import io.claviger.test.TestLocks
import java.util.concurrent.CompletableFuture
import java.util.concurrent.atomic.AtomicInteger
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineName
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitAll
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.emptyFlow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.extension.RegisterExtension
import org.springframework.transaction.annotation.EnableTransactionManagement
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait

private const val NAME = "order/7"

/** Tests suspend functions and flows, as Kotlin's compiler translates them. */
@Tag("full")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KotlinLockTest {
    @JvmField
    @RegisterExtension
    val locks = TestLocks()

    private val context =
        LockedBeans.start(locks.client(), Orders::class.java, RecordedTransactions::class.java, Transactions::class.java)
    private val orders = context.getBean(Orders::class.java)
    private val database = context.getBean(RecordedTransactions::class.java)

    @EnableTransactionManagement(proxyTargetClass = true)
    open class Transactions

    open class Orders {
        @Locked("order/{#id}")
        open suspend fun <T> charge(id: Int, work: suspend () -> T): T = work()

        @Locked(NAME, skip = true)
        open suspend fun ifFree(): Int? = 1

        @Locked(NAME, skip = true)
        open suspend fun unitIfFree(work: () -> Unit) = work()

        @Locked(NAME)
        @Transactional
        open suspend fun pay(): String {
            yield()
            return "paid"
        }

        @Locked(NAME)
        open fun <T> each(work: suspend () -> T): Flow<T> = flow { emit(work()) }

        @Locked(NAME)
        @Transactional
        open fun <T> eachInTransaction(work: suspend () -> T): Flow<T> = flow { emit(work()) }
    }

    open class SkipsWithoutNull {
        @Locked(NAME, skip = true)
        open suspend fun count(): Int = 1
    }

    open class SuspendsForAFlow {
        @Locked(NAME)
        open suspend fun list(): Flow<Int> = emptyFlow()
    }

    private fun isHeld() = locks.client().holders(NAME).isNotEmpty()

    @AfterEach
    @Timeout(30)
    fun theLockBecomesFree() {
        locks.client().lock(NAME).acquire().release()
        context.close()
    }

    @Test
    fun S16_theLockIsHeldAcrossSuspensionsAndFreeAfterwards(): Unit = runBlocking(CoroutineName("caller")) {
        val seen = orders.charge(7) {
            withContext(Dispatchers.IO) { yield() }
            "${isHeld()} ${currentCoroutineContext()[CoroutineName]?.name}"
        }
        assertThat(seen).isEqualTo("true caller")
        assertThat(isHeld()).isFalse()
        assertThat(orders.each { isHeld() }.toList()).containsExactly(true)
        assertThat(isHeld()).isFalse()
    }

    @Test
    fun S16_callsNeverOverlap(): Unit = runBlocking(Dispatchers.Default) {
        val working = AtomicInteger()
        val counts = List(50) {
            async { orders.charge(7) { working.incrementAndGet().also { yield() } + working.decrementAndGet() } }
        }
        assertThat(counts.awaitAll()).containsOnly(1)
    }

    @Test
    fun aFailureReachesTheCallerAndReleasesTheLock() {
        assertThatThrownBy { runBlocking { orders.charge(7) { error("no money") } } }.hasMessage("no money")
        assertThat(isHeld()).isFalse()
    }

    @Test
    fun aSkippedCallReturnsNull(): Unit = runBlocking {
        assertThat(orders.ifFree()).isEqualTo(1)
        locks.client().lock(NAME).acquire().use {
            assertThat(orders.ifFree()).isNull()
            orders.unitIfFree { error("must be skipped") }
        }
    }

    @Test
    fun aNestedCallDoesNotWaitForItsCaller(): Unit = runBlocking {
        assertThat(orders.charge(7) { orders.charge(7) { isHeld() } }).isTrue()
    }

    @Test
    fun S9_aCancelledWaitLeavesNothing(): Unit = runBlocking {
        locks.client().lock(NAME).acquire().use {
            launch(start = CoroutineStart.UNDISPATCHED) { orders.charge(7) {} }.cancelAndJoin()
        }
        assertThat(isHeld()).isFalse()
    }

    @Test
    fun S16_aCancelledFunctionKeepsTheLockUntilItHasEnded() = assertOutlastsCancellation { orders.charge(7, it) }

    @Test
    fun S16_aCancelledFlowKeepsTheLockUntilItHasEnded() = assertOutlastsCancellation { orders.each(it).collect() }

    @Test
    fun S16_soDoesAFlowWithATransaction() = assertOutlastsCancellation { orders.eachInTransaction(it).collect() }

    private fun assertOutlastsCancellation(call: suspend (suspend () -> Unit) -> Unit): Unit =
        runBlocking(Dispatchers.Default) {
            val begun = CompletableDeferred<Unit>()
            val cleaning = CompletableDeferred<Unit>()
            val gate = CompletableFuture<Unit>()
            val caller = launch {
                call {
                    try {
                        begun.complete(Unit)
                        awaitCancellation()
                    } finally {
                        withContext(NonCancellable + Dispatchers.IO) {
                            cleaning.complete(Unit)
                            gate.join()
                        }
                    }
                }
            }
            begun.await()
            caller.cancelAndJoin()
            cleaning.await()
            val held = isHeld()
            gate.complete(Unit)
            assertThat(held).isTrue()
        }

    @Test
    fun aLossCancelsTheFunction() {
        val cancelled = CompletableFuture<Unit>()
        assertThatThrownBy {
            runBlocking(Dispatchers.Default) {
                orders.charge(7) {
                    try {
                        locks.lose(NAME, LossReason.EXPIRED)
                        awaitCancellation()
                    } finally {
                        cancelled.complete(Unit)
                    }
                }
            }
        }.isInstanceOf(LeaseLostException::class.java)
        cancelled.join()
    }

    @Test
    fun S16_transactionsCommitBeforeTheRelease(): Unit = runBlocking {
        assertThat(orders.pay()).isEqualTo("paid")
        TransactionalOperator.create(database).executeAndAwait { orders.pay() + orders.pay() }
        assertThat(database.ends).containsExactly("commit with lock", "commit with lock")
    }

    @Test
    fun functionsThatCannotBeLockedAreNamed() {
        assertThatThrownBy { LockedBeans.start(locks.client(), SkipsWithoutNull::class.java) }
            .rootCause()
            .hasMessageContaining("count is a suspend function that has nothing to return")
        assertThatThrownBy { LockedBeans.start(locks.client(), SuspendsForAFlow::class.java) }
            .rootCause()
            .hasMessageContaining("list is a suspend function that returns a Flow")
    }
}
