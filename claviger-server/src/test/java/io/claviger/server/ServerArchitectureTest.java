package io.claviger.server;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the packages of the server depend on each other in one direction only. */
class ServerArchitectureTest {
    private static final String ROOT = "io.claviger.server";

    /** The packages from the top down. A row may use itself, the rows below it, and the settings. */
    private static final List<String> ROWS = List.of(
            "text wire grpc http",
            "cluster",
            "admin ldlm requests",
            "gate",
            "history durable",
            "metrics",
            "sequencer",
            "net security log",
            "limits",
            "access");

    private static final DescribedPredicate<JavaClass> SETTINGS = belongToAnyOf(
            ServerConfig.class,
            ClusterConfig.class,
            LdlmConfig.class,
            SocketConfig.class,
            ListenAddress.class,
            FrontAddress.class);

    /** The classes that start a server. They share the root package with the settings, and may use every package. */
    private static final DescribedPredicate<JavaClass> START = belongToAnyOf(
            ClavigerServer.class, ProtocolListeners.class, ClusterNodeService.class, ClientFacingService.class);

    private static final JavaClasses SERVER = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(ROOT);

    @Test
    void packagesFormNoCycle() {
        slices().matching("io.claviger.(**)")
                .should()
                .beFreeOfCycles()
                .ignoreDependency(START, alwaysTrue())
                .check(SERVER);
    }

    @Test
    void thePackagesOfTheClusterPointDownwards() {
        LayeredArchitecture layers = layeredArchitecture()
                .consideringOnlyDependenciesInLayers()
                .layer("cluster")
                .definedBy(ROOT + ".cluster");
        for (String part : List.of("survey", "raft", "relay", "port")) {
            layers = layers.layer(part).definedBy(ROOT + ".cluster." + part);
        }
        layers.whereLayer("cluster")
                .mayNotBeAccessedByAnyLayer()
                .whereLayer("survey")
                .mayOnlyBeAccessedByLayers("cluster")
                .whereLayer("relay")
                .mayOnlyBeAccessedByLayers("cluster")
                .whereLayer("raft")
                .mayOnlyBeAccessedByLayers("cluster", "survey")
                .check(SERVER);
    }

    @Test
    void theLimitsOfMemoryAndConnectionsHaveAPackageOfTheirOwn() {
        classes()
                .that()
                .belongToAnyOf(MemoryPlan.class, ConnectionLimiter.class, Backlog.class)
                .should()
                .resideInAPackage(ROOT + ".limits")
                .check(SERVER);
    }

    @Test
    void onlyOnePackageUsesJRaft() {
        noClasses()
                .that()
                .resideOutsideOfPackage(ROOT + ".cluster.raft")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("com.alipay..")
                .check(SERVER);
    }

    @Test
    void S14_frontsSubmitCommandsOnlyThroughTheGate() {
        noClasses()
                .that()
                .resideOutsideOfPackages(ROOT + ".gate", ROOT + ".sequencer", ROOT + ".durable", ROOT + ".metrics")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "Sequencer.submit",
                        access -> access.getName().equals("submit")
                                && access.getTargetOwner().isAssignableTo(CommandSequencer.class)))
                .check(SERVER);
    }

    @Test
    void theThreeHttpApisDoNotUseEachOther() {
        slices().matching(ROOT + ".http.(locks|admin|ldlm)")
                .should()
                .notDependOnEachOther()
                .check(SERVER);
    }

    @Test
    void noRowUsesARowAboveIt() {
        LayeredArchitecture layers = layeredArchitecture()
                .consideringOnlyDependenciesInLayers()
                .ensureAllClassesAreContainedInArchitecture()
                .ignoreDependency(alwaysTrue(), SETTINGS)
                .layer(ROOT)
                .definedBy(resideInAPackage(ROOT))
                .whereLayer(ROOT)
                .mayNotBeAccessedByAnyLayer();
        for (int i = 0; i < ROWS.size(); i++) {
            String row = ROWS.get(i);
            String[] packages = Stream.of(row.split(" ", -1))
                    .map(name -> ROOT + "." + name + "..")
                    .toArray(String[]::new);
            String[] above =
                    Stream.concat(Stream.of(ROOT), ROWS.stream().limit(i)).toArray(String[]::new);
            layers = layers.layer(row).definedBy(packages).whereLayer(row).mayOnlyBeAccessedByLayers(above);
        }
        layers.check(SERVER);
    }
}
