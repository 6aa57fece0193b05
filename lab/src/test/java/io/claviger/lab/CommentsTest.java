package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Finds comment sentences whose subject is a bare "what", "who" or "nobody". Readers who do not know the code cannot
 * follow them.
 */
class CommentsTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));
    private static final Pattern BLOCK = Pattern.compile("/\\*\\*?(.*?)\\*/", Pattern.DOTALL);
    private static final Pattern LINE = Pattern.compile("//\\s*(.*)");
    private static final Pattern END = Pattern.compile("(?<=[.!?;:])\\s+");
    private static final Pattern BARE = Pattern.compile("^(What|Who|Whoever|Nobody|Somebody|One|Those)\\b(?!.*\\?)"
            + "|(?<!\\w)(what|whoever|nobody|somebody|who)\\s+(?!happens|to\\b)");
    private static final int SHORTEST_WORDS = 4;
    private static final double LIMIT = 0.02;

    @Test
    void commentSentencesHaveRealSubjects() throws IOException {
        List<String> bare = new ArrayList<>();
        int all = 0;
        for (Path source : mainSources()) {
            for (String sentence : sentences(Files.readString(source))) {
                all++;
                if (BARE.matcher(sentence).find()) {
                    bare.add(source.getFileName() + ": " + sentence);
                }
            }
        }
        assertThat(all).isGreaterThan(1_000);
        assertThat(bare).hasSizeLessThanOrEqualTo((int) (all * LIMIT));
    }

    private static List<Path> mainSources() throws IOException {
        return JavaSources.below(ROOT).stream()
                .filter(file -> ROOT.relativize(file).toString().contains("src/main/java/"))
                .toList();
    }

    private static List<String> sentences(String source) {
        StringBuilder text = new StringBuilder();
        Matcher block = BLOCK.matcher(source);
        while (block.find()) {
            text.append(block.group(1).replaceAll("(?m)^\\s*\\*", "")).append(' ');
        }
        Matcher line = LINE.matcher(source);
        while (line.find()) {
            text.append(line.group(1)).append(' ');
        }
        String plain = text.toString().replaceAll("\\{@\\w+ ([^}]*)}", "$1").replaceAll("<[^>]+>", "");
        return END.splitAsStream(plain)
                .map(String::strip)
                .filter(sentence -> sentence.split("\\s+").length >= SHORTEST_WORDS)
                .toList();
    }
}
