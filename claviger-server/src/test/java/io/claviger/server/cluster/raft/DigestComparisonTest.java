package io.claviger.server.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.raft.DigestComparison.MemberDigest;
import io.claviger.wire.Response.NodeDigest;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each letter is the digest of one of the nodes a, b, c and so on. A node with a dash has none. */
class DigestComparisonTest {
    private static DigestComparison tally(String digests) {
        return new DigestComparison(
                7,
                IntStream.range(0, digests.length())
                        .mapToObj(i -> new MemberDigest(
                                new Member((char) ('a' + i) + "-1", new ServerAddress("host", i + 1)),
                                digests.substring(i, i + 1).replace("-", ""),
                                ""))
                        .toList());
    }

    private static Set<String> peers(String names) {
        return names.chars().mapToObj(name -> (char) name + "-1").collect(Collectors.toSet());
    }

    @ParameterizedTest
    @CsvSource({
        "xxx, equal equal equal, ''",
        "xx-, equal equal unknown, ''",
        "x--, unknown unknown unknown, ''",
        "---, unknown unknown unknown, ''",
        "yxx, different equal equal, a",
        "xy-, different different unknown, ab",
        "xyz, different different different, abc",
        "xxyy, different different different different, abcd",
        "xxy--, different different different unknown unknown, abc",
        "xyxyx, equal different equal different equal, bd"
    })
    void onlyTwoDigestsAreADifference_andNoNodeIsPreferred(String digests, String results, String alarms) {
        DigestComparison tally = tally(digests);
        assertThat(tally.response(1).nodes()).map(NodeDigest::result).containsExactly(results.split(" ", -1));
        assertThat(tally.alarmsAfter(Set.of())).isEqualTo(peers(alarms));
        assertThat(tally.isAllEqual()).isEqualTo(digests.equals("xxx"));
    }

    @ParameterizedTest
    @CsvSource({"c, xx-, c", "c, xxx, ''", "ab, x-x, b", "ab, xx---, ab", "a, x--, a", "d, xx-, ''"})
    void anAlarmEndsOnlyWhenItsNodeAgreesWithAMajorityOrHasLeft(String before, String digests, String after) {
        assertThat(tally(digests).alarmsAfter(peers(before))).isEqualTo(peers(after));
    }
}
