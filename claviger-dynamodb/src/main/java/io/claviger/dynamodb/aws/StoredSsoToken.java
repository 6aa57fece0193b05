package io.claviger.dynamodb.aws;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.protocols.jsoncore.JsonNode;
import software.amazon.awssdk.protocols.jsoncore.JsonNodeParser;

/** A file that {@code aws sso login} has written. The SDK's readers of it are internal. */
final class StoredSsoToken {
    private final JsonNode json;

    private StoredSsoToken(JsonNode json) {
        this.json = json;
    }

    /** @param session the name of the session, or else the start URL */
    static StoredSsoToken read(Path cache, String session) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-1").digest(session.getBytes(StandardCharsets.UTF_8));
            byte[] content = Files.readAllBytes(cache.resolve(HexFormat.of().formatHex(hash) + ".json"));
            // The location of an error would quote the token.
            JsonNode json =
                    JsonNodeParser.builder().removeErrorLocations(true).build().parse(content);
            return new StoredSsoToken(json == null ? JsonNode.emptyObjectNode() : json);
        } catch (IOException | NoSuchAlgorithmException unreadable) {
            throw SdkClientException.create("cannot read its token in " + cache, unreadable);
        }
    }

    boolean isRefreshable() {
        return field("refreshToken").isPresent();
    }

    /** @throws SdkClientException if the token has expired */
    String accessToken() {
        return field("expiresAt")
                .filter(end -> Instant.parse(end).isAfter(Instant.now()))
                .flatMap(end -> field("accessToken"))
                .orElseThrow(() -> SdkClientException.create("its token has expired"));
    }

    private Optional<String> field(String name) {
        return json.field(name).map(JsonNode::text);
    }
}
