package io.claviger.server.http.route;

/** Thrown if the body, a parameter or a header of a request is not valid. */
public final class InvalidRequestException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient ApiResponse response;

    public InvalidRequestException(String problem) {
        this(ApiResponse.status(400, 3, problem));
    }

    public InvalidRequestException(ApiResponse response) {
        super(response.body());
        this.response = response;
    }

    public ApiResponse response() {
        return response;
    }
}
