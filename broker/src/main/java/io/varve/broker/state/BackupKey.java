// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.broker.error.BrokerException;
import io.varve.proto.Text;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.ErrorReason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The keys in {@code backup.key.file} (C2). Sealed bytes consist of the format number, the key's id, a random nonce, and the entries in AES-256-GCM. The
 * id and the AES key are derived from a line of the file with HMAC-SHA256. <i>Immutable.</i>
 */
public final class BackupKey {
    public static final BackupKey NONE = new BackupKey(List.of());

    private static final int MIN_CHARACTERS = 32;
    private static final byte FORMAT = 1;
    private static final int NONCE_AT = 1 + Long.BYTES;
    private static final int HEADER_BYTES = NONCE_AT + 12;
    private static final int TAG_BYTES = 16;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final List<String> lines;

    private BackupKey(List<String> lines) {
        this.lines = lines;
    }

    /**
     * Parses a key file. Its first line is the current key, and further lines are keys that only open pages.
     *
     * @throws IllegalArgumentException with the end of a sentence about the file, which never quotes it
     */
    public static BackupKey parse(byte[] file) {
        List<String> lines = Text.decode(file, StandardCharsets.UTF_8)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
        if (lines.isEmpty()
                || !lines.stream().allMatch(line -> line.length() >= MIN_CHARACTERS && line.matches("[!-~]+"))) {
            throw new IllegalArgumentException("must have a key of at least " + MIN_CHARACTERS
                    + " ASCII characters without spaces on each line; create one with `openssl rand -base64 32`");
        }
        return new BackupKey(lines);
    }

    boolean isPresent() {
        return !lines.isEmpty();
    }

    StatePage seal(StatePage page) {
        requirePresent(page);
        byte[] header = new byte[HEADER_BYTES];
        RANDOM.nextBytes(header);
        ByteBuffer.wrap(header).put(FORMAT).putLong(id(lines.get(0)));
        try {
            byte[] entries = StatePage.newBuilder()
                    .addAllEntries(page.getEntriesList())
                    .build()
                    .toByteArray();
            byte[] encrypted =
                    cipher(Cipher.ENCRYPT_MODE, lines.get(0), header, page).doFinal(entries);
            return page.toBuilder()
                    .clearEntries()
                    .setSealed(ByteString.copyFrom(header).concat(ByteString.copyFrom(encrypted)))
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has AES-GCM", e);
        }
    }

    /** Returns a page that has only the entries. */
    StatePage open(StatePage page) {
        requirePresent(page);
        byte[] sealed = page.getSealed().toByteArray();
        if (sealed.length < HEADER_BYTES + TAG_BYTES || sealed[0] != FORMAT) {
            throw changed(page.getKind(), "is truncated or in an unknown format");
        }
        long id = ByteBuffer.wrap(sealed).getLong(1);
        String line = lines.stream()
                .filter(each -> id(each) == id)
                .findFirst()
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG,
                        "the '%s' state is encrypted with a key that is not in this node's backup.key.file; add the source cluster's key to that file on every node, and restart them"
                                .formatted(page.getKind())));
        try {
            return StatePage.parseFrom(cipher(Cipher.DECRYPT_MODE, line, sealed, page)
                    .doFinal(sealed, HEADER_BYTES, sealed.length - HEADER_BYTES));
        } catch (GeneralSecurityException | InvalidProtocolBufferException e) {
            throw changed(page.getKind(), "was changed after it was encrypted");
        }
    }

    private void requirePresent(StatePage page) {
        if (!isPresent()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "the '%s' state is copied only encrypted, and this node has no key; set backup.key.file to the same key on every node of both clusters"
                            .formatted(page.getKind()));
        }
    }

    static BrokerException changed(String kind, String how) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_REMOTE_OBJECT_DAMAGED,
                "the copy of the '%s' state %s, so it is not imported; check who can write to its source"
                        .formatted(kind, how));
    }

    private static Cipher cipher(int mode, String line, byte[] header, StatePage page) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(derive(line, "varve.backup.key"), "AES"),
                new GCMParameterSpec(TAG_BYTES * Byte.SIZE, header, NONCE_AT, HEADER_BYTES - NONCE_AT));
        cipher.updateAAD(page.toBuilder().clearEntries().clearSealed().build().toByteArray());
        return cipher;
    }

    private static long id(String line) {
        return ByteBuffer.wrap(derive(line, "varve.backup.key.id")).getLong();
    }

    private static byte[] derive(String line, String purpose) {
        return Hashing.hmacSha256(line.getBytes(StandardCharsets.US_ASCII))
                .hashString(purpose, StandardCharsets.US_ASCII)
                .asBytes();
    }
}
