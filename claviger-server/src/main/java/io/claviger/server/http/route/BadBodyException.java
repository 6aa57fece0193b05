package io.claviger.server.http.route;

/** Thrown if the body of a request is not valid. */
public final class BadBodyException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Answer answer;

    public BadBodyException(String problem) {
        this(Answer.status(400, 3, problem));
    }

    public BadBodyException(Answer answer) {
        super(answer.body());
        this.answer = answer;
    }

    public Answer answer() {
        return answer;
    }
}
