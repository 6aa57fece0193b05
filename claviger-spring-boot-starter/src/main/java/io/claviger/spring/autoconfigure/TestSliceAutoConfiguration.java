package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.spring.Locked;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.annotation.Import;

/** Lets {@link Locked} work in {@code @DataJpaTest} and {@code @JdbcTest}, if the test has a client. Other such tests connect to nothing. */
@AutoConfiguration
@ConditionalOnBean(LockClient.class)
@Import(ClavigerAutoConfiguration.class)
class TestSliceAutoConfiguration {}
