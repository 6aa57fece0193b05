package io.claviger.spring.autoconfigure;

import io.claviger.fence.FencedDataSource;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Puts a fence around each data source of the application. */
final class DataSourceFencePostProcessor implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof DataSource source ? FencedDataSource.over(source) : bean;
    }
}
