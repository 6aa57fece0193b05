package io.claviger.server.access;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * Adds and removes parts of a YAML text, and keeps the rest as it is. A YAML writer would reformat the whole text.
 *
 * <p>Each method takes nodes that were parsed from this text, and returns a new text. The node of an alias has the
 * position of its anchor, so the caller must check what the new text means.
 */
final class YamlTextEditor {
    static final String INDENT = "  ";

    private static final Pattern LINE_END = Pattern.compile("\r\n|\r|\n");
    private static final Pattern COMMA = Pattern.compile("\\s*,[ \\t]*");

    /** Matches a line that continues an entry even if it is not indented: an item of a list, or a closing bracket. */
    private static final Pattern CONTINUATION = Pattern.compile("(-\\s|[]}]).*");

    private final String text;
    private final String lineEnd;

    YamlTextEditor(String text) {
        Matcher first = LINE_END.matcher(text);
        this.text = text;
        this.lineEnd = first.find() ? first.group() : "\n";
    }

    /** Adds lines at the end of the text. */
    String append(List<String> lines) {
        return insertLines(text.length(), "", lines);
    }

    /**
     * Adds an entry at the end of a mapping.
     *
     * @param lines the entry for a mapping without braces
     * @param flow the entry for a mapping in braces
     */
    String addEntry(MappingNode mapping, List<String> lines, String flow) {
        List<NodeTuple> entries = mapping.getValue();
        if (entries.isEmpty()) {
            String before = text.substring(lineStart(start(mapping)), start(mapping));
            return before.isBlank()
                    ? replace(start(mapping), end(mapping), String.join(lineEnd + before, lines))
                    : replace(end(mapping) - 1, end(mapping) - 1, flow);
        }
        NodeTuple last = entries.get(entries.size() - 1);
        if (mapping.getFlowStyle() == FlowStyle.FLOW) {
            return replace(end(last.getValueNode()), end(last.getValueNode()), ", " + flow);
        }
        int key = start(last.getKeyNode());
        return insertLines(entryEnd(key), " ".repeat(key - lineStart(key)), lines);
    }

    /** Adds an item at the end of a list. A single string becomes a list. */
    String addItem(Node list, String item) {
        if (!(list instanceof SequenceNode sequence)) {
            return replace(start(list), end(list), "[" + text.substring(start(list), end(list)) + ", " + item + "]");
        }
        if (sequence.getValue().isEmpty()) {
            return replace(end(list) - 1, end(list) - 1, item);
        }
        Node last = sequence.getValue().get(sequence.getValue().size() - 1);
        return sequence.getFlowStyle() == FlowStyle.FLOW
                ? replace(end(last), end(last), ", " + item)
                : insertLines(nextLine(end(last)), text.substring(lineStart(start(last)), start(last)), List.of(item));
    }

    /** Replaces a scalar. */
    String set(Node scalar, String value) {
        return replace(start(scalar), end(scalar), value);
    }

    /** Removes an entry of a mapping, with the comments inside it. Without its only entry, a mapping is {@code {}}. */
    String removeEntry(MappingNode mapping, Node key, Node value) {
        if (mapping.getFlowStyle() == FlowStyle.FLOW) {
            return removeWithComma(start(key), end(value));
        }
        return mapping.getValue().size() == 1
                ? replace(start(key), entryEnd(start(key)), "{}" + lineEnd)
                : replace(lineStart(start(key)), entryEnd(start(key)), "");
    }

    /** Removes one of several items of a list. */
    String removeItem(SequenceNode list, Node item) {
        return list.getFlowStyle() == FlowStyle.FLOW
                ? removeWithComma(start(item), end(item))
                : replace(lineStart(start(item)), nextLine(end(item)), "");
    }

    private String removeWithComma(int from, int to) {
        Matcher after = COMMA.matcher(text).region(to, text.length());
        if (after.lookingAt()) {
            return replace(from, after.end(), "");
        }
        String before = text.substring(0, from).stripTrailing();
        // A comma before a comment stays, which YAML allows.
        boolean comma = before.endsWith(",")
                && !before.substring(lineStart(before.length())).contains("#");
        return replace(comma ? before.length() - 1 : from, to, "");
    }

    /** Returns the position after the last line of the entry whose key begins at a position. */
    private int entryEnd(int key) {
        int column = key - lineStart(key);
        int end = nextLine(key);
        for (int at = end; at < text.length(); at = nextLine(at)) {
            String line = text.substring(at, nextLine(at)).stripTrailing();
            String content = line.stripLeading();
            if (line.length() - content.length() > column
                    || CONTINUATION.matcher(content).matches()) {
                end = nextLine(at);
            } else if (!content.isEmpty() && !content.startsWith("#")) {
                break;
            }
        }
        return end;
    }

    private String insertLines(int at, String prefix, List<String> lines) {
        StringBuilder added = new StringBuilder(lineStart(at) == at ? "" : lineEnd);
        lines.forEach(line -> added.append(prefix).append(line).append(lineEnd));
        return replace(at, at, added.toString());
    }

    private String replace(int from, int to, String replacement) {
        return text.substring(0, from) + replacement + text.substring(Math.max(from, to));
    }

    private int lineStart(int at) {
        int start = at;
        while (start > 0 && text.charAt(start - 1) != '\n' && text.charAt(start - 1) != '\r') {
            start--;
        }
        return start;
    }

    private int nextLine(int at) {
        Matcher end = LINE_END.matcher(text);
        return end.find(at) ? end.end() : text.length();
    }

    /** The parser counts code points. */
    private int start(Node node) {
        return text.offsetByCodePoints(0, node.getStartMark().orElseThrow().getIndex());
    }

    private int end(Node node) {
        return text.offsetByCodePoints(0, node.getEndMark().orElseThrow().getIndex());
    }
}
