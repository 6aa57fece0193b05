package io.claviger.spring

import io.claviger.once.JobRun
import io.claviger.once.JobRuns
import io.claviger.test.TestLocks
import java.io.IOException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.extension.RegisterExtension
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait

private const val JOB = "order/7"

/** Tests one-time suspend functions and flows. */
@Tag("full")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KotlinOnceTest {
    @JvmField
    @RegisterExtension
    val locks = TestLocks()

    private val context =
        LockedBeans.start(
            locks.client(),
            Jobs::class.java,
            RecordedTransactions::class.java,
            KotlinLockTest.Transactions::class.java,
        )
    private val jobs = context.getBean(Jobs::class.java)
    private val caller = TransactionalOperator.create(context.getBean(RecordedTransactions::class.java))

    open class Jobs {
        @Locked("unit", once = "a")
        open suspend fun run(work: suspend () -> Unit) = work()

        @Locked(JOB, once = "a")
        @Transactional
        open suspend fun text(result: String): String? {
            yield()
            return result
        }

        @Locked("list", once = "a")
        @Transactional
        open fun list(): Flow<Int> = flowOf(1, 2)

        @Locked("print", once = "a")
        @Transactional
        open suspend fun print() {
            yield()
            throw IOException("no printer")
        }

        @Locked("pages", once = "a")
        @Transactional
        open fun pages(): Flow<Int> = flow { throw IOException("no printer") }
    }

    open class NotNull {
        @Locked(JOB, once = "a")
        open suspend fun count(): Int = 1
    }

    private fun state(job: String = JOB) = JobRuns.of(locks.client()).get(job, "a").orElseThrow().state()

    @AfterEach
    fun close() = context.close()

    @Test
    fun O1_aSuspendFunctionSucceedsOnceAndKeepsItsText(): Unit = runBlocking {
        assertThat(jobs.text("first")).isEqualTo("first")
        assertThat(jobs.text("second")).isEqualTo("first")
        jobs.run {}
        jobs.run { error("ran again") }
    }

    @Test
    fun O1_aFlowIsEmptyAfterItsSuccess(): Unit = runBlocking {
        assertThat(jobs.list().toList()).containsExactly(1, 2)
        assertThat(jobs.list().toList()).isEmpty()
    }

    @Test
    fun O2_aCancelledCoroutineIsAFailure(): Unit = runBlocking {
        val started = CompletableDeferred<Unit>()
        val call = launch {
            jobs.run {
                started.complete(Unit)
                awaitCancellation()
            }
        }
        started.await()
        assertThat(state("unit")).isEqualTo(JobRun.State.RUNNING)
        call.cancelAndJoin()
        var ranAgain = false
        jobs.run { ranAgain = true }
        assertThat(ranAgain).isTrue()
    }

    @Test
    fun O4_theRollbackOfTheCallerIsAFailure(): Unit = runBlocking {
        caller.executeAndAwait { status ->
            jobs.text("undone")
            assertThat(state()).isEqualTo(JobRun.State.RUNNING)
            status.setRollbackOnly()
        }
        assertThat(state()).isEqualTo(JobRun.State.FAILED)
    }

    @Test
    fun O2_aCheckedExceptionRollsBack() {
        assertThatThrownBy { runBlocking { jobs.print() } }.hasStackTraceContaining("no printer")
        assertThatThrownBy { runBlocking { jobs.pages().toList() } }.hasStackTraceContaining("no printer")
        assertThat(context.getBean(RecordedTransactions::class.java).ends).hasSize(2).allMatch { it.startsWith("rollback") }
    }

    @Test
    fun aResultThatCannotBeNullIsRefused() {
        assertThatThrownBy { LockedBeans.start(TestLocks().client(), NotNull::class.java) }
            .rootCause()
            .hasMessageContaining("Make its result nullable")
    }
}
