package io.claviger.server.text;

/** The action that a request line of the text protocol names. */
enum TextRequestAction {
    LOCK("lock"),
    RELEASE("release"),
    REFRESH("refresh"),
    CANCEL("cancel"),
    PING(".ping"),
    STATS(".stats"),
    SESSION(".session"),
    KEEPALIVE(".keepalive"),
    /** Recognized by the beginning of the line, see {@link ParsedRequestLine}. */
    AUTH(""),
    SERVER_SHUTDOWN(".server-shutdown"),
    OTHER("");

    private final String word;

    TextRequestAction(String word) {
        this.word = word;
    }

    static TextRequestAction of(byte[] line, int from, int to) {
        return switch (to - from) {
            case 4 -> LOCK.orOther(line, from, to);
            case 5 -> PING.orOther(line, from, to);
            case 6 -> line[from] == 'c' ? CANCEL.orOther(line, from, to) : STATS.orOther(line, from, to);
            case 7 -> line[from + 2] == 'l' ? RELEASE.orOther(line, from, to) : REFRESH.orOther(line, from, to);
            case 8 -> SESSION.orOther(line, from, to);
            case 10 -> KEEPALIVE.orOther(line, from, to);
            case 16 -> SERVER_SHUTDOWN.orOther(line, from, to);
            default -> OTHER;
        };
    }

    private TextRequestAction orOther(byte[] line, int from, int to) {
        return TextRequestParam.isWord(word, line, from, to) ? this : OTHER;
    }
}
