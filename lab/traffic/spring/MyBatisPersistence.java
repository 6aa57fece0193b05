package traffic;

import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.SqlSessionFactory;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import traffic.Stack.Word;

/** Uses a mapper of MyBatis. */
final class MyBatisPersistence implements Persistence {
    interface Journal {
        @Insert("INSERT INTO journal (id) VALUES (#{id})")
        void write(String id);

        @Select(HOME_QUERY)
        @Options(flushCache = Options.FlushCachePolicy.TRUE)
        String home();
    }

    private final PlatformTransactionManager manager;
    private final Journal journal;

    MyBatisPersistence(Stack stack, DataSource source) throws Exception {
        SqlSessionFactoryBean builder = new SqlSessionFactoryBean();
        builder.setDataSource(source);
        SqlSessionFactory sessions = builder.getObject();
        sessions.getConfiguration().addMapper(Journal.class);
        ExecutorType executor = stack.has(Word.BATCH) ? ExecutorType.BATCH : ExecutorType.SIMPLE;
        this.journal = new SqlSessionTemplate(sessions, executor).getMapper(Journal.class);
        this.manager = new JdbcTransactionManager(source);
    }

    @Override
    public PlatformTransactionManager manager() {
        return manager;
    }

    @Override
    public void write(String id) {
        journal.write(id);
    }

    @Override
    public String home() {
        return journal.home();
    }
}
