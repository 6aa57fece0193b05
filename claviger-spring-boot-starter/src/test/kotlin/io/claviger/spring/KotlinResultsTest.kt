package io.claviger.spring

import com.fasterxml.jackson.annotation.JsonIgnore
import com.fasterxml.jackson.annotation.JsonTypeInfo
import com.fasterxml.jackson.databind.ObjectMapper
import java.util.Optional
import java.util.UUID
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.extension.ExtendWith
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import org.springframework.boot.test.system.CapturedOutput
import org.springframework.boot.test.system.OutputCaptureExtension
import org.springframework.transaction.annotation.Transactional
import tools.jackson.databind.json.JsonMapper

/** Tests the keys, requests and results of idempotent functions, with both versions of Jackson. */
@Tag("full")
@ExtendWith(OutputCaptureExtension::class)
internal class KotlinResultsTest : WithReceipts() {
    data class UserId(val value: UUID)

    data class Order(val item: String, @JsonIgnore val arrived: Long = 0)

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Payment

    data class Card(val id: UUID, val amount: Long = 0, val isSettled: Boolean = false, val note: String? = null) : Payment

    data class Declined(val reasons: Set<String>) : Payment

    open class Payments {
        private fun card() = Card(UUID.randomUUID(), 4200, true)

        @Idempotent(value = "one/{#user}", request = "#order", ignore = ["arrived"])
        @Transactional
        open fun one(user: UserId, order: Order): Payment? = card()

        @Idempotent("optional/{#user}")
        @Transactional
        open fun optional(user: UserId): Optional<Payment> = Optional.of(card())

        @Idempotent("list/{#user}")
        @Transactional
        open fun list(user: UserId): List<Payment> = listOf(card(), Declined(setOf("limit")))

        @Idempotent("map/{#user}")
        @Transactional
        open fun map(user: UserId): Map<String, List<Card>> = mapOf("a" to listOf(card()))
    }

    @ParameterizedTest
    @ValueSource(ints = [2, 3])
    fun aRepetitionEqualsTheFirstResult(version: Int, log: CapturedOutput) {
        val withMapper =
            if (version == 2) bare.withBean(ObjectMapper::class.java, { ObjectMapper().findAndRegisterModules() })
            else bare.withBean(JsonMapper::class.java, { JsonMapper.builder().findAndAddModules().build() })
        withMapper.withBean(Payments::class.java).run { context ->
            val bean = context.getBean(Payments::class.java)
            val user = UserId(UUID.randomUUID())
            val calls =
                listOf(
                    { bean.one(user, Order("tea", System.nanoTime())) },
                    { bean.optional(user) },
                    { bean.list(user) },
                    { bean.map(user) },
                )
            for (call in calls) {
                val first = call()
                assertThat(call()).isEqualTo(first).isNotSameAs(first)
            }
        }
        assertThat(log.all).doesNotContain("WARN")
    }
}
