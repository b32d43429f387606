// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.proto.Text;
import io.varve.record.Sizes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a small text file that a person names. Stateless. */
public final class InputFile {
    private static final int MAX_BYTES = 256 << 20;
    private static final Pattern COMMENT_OR_JSON = Pattern.compile("(#|//).*|(?s:/\\*.*?\\*/)|(?<json>\\{|\"\\s*:)");

    private InputFile() {}

    /** Reads a file for which there is no {@code --encoding}. */
    public static String readUtf8(Path file) {
        return text(bytes(file, MAX_BYTES), file.toString(), StandardCharsets.UTF_8, "save it as UTF-8");
    }

    /** Returns the text with {@code \n} as its line end and without byte-order marks. The file may be a pipe. */
    public static String read(Path file, Charset encoding) {
        return text(bytes(file, MAX_BYTES), file.toString(), encoding, EncodingOption.HINT);
    }

    /** As {@link #read(Path, Charset)}, with a lower limit, and with standard input for the name {@code -}. */
    public static String read(Path file, Charset encoding, Console console, int maxBytes) throws IOException {
        byte[] bytes = file.toString().equals("-") ? bytes(console.in(), name(file), maxBytes) : bytes(file, maxBytes);
        return text(bytes, name(file), encoding, EncodingOption.HINT);
    }

    /** Returns what messages call a file that may be {@code -}. */
    public static String name(Path file) {
        return file.toString().equals("-") ? "standard input" : file.toString();
    }

    private static String text(byte[] bytes, String file, Charset encoding, String hint) {
        try {
            // DOS tools end a file with Ctrl-Z.
            return Text.decode(bytes, charset(bytes, file, encoding))
                    .replace("\u001a", "")
                    .replaceAll("\\r\\n?", "\n");
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(file + " " + e.getMessage(), hint);
        }
    }

    /** Returns the declared encoding, or UTF-8 if the file begins with its mark. Refuses a workbook or an archive, which no encoding fits. */
    public static Charset charset(byte[] bytes, String file, Charset declared) {
        String start = new String(bytes, 0, Math.min(bytes.length, 4), StandardCharsets.ISO_8859_1);
        if (start.equals("PK\3\4") || start.equals("\u00d0\u00cf\u0011\u00e0") || start.startsWith("\u001f\u008b")) {
            throw CommandFailure.usage(
                    file + " is a workbook or an archive, not a text file", "export or unpack it as text first");
        }
        return start.startsWith("\u00ef\u00bb\u00bf") ? StandardCharsets.UTF_8 : declared;
    }

    private static byte[] bytes(InputStream in, String file, int maxBytes) throws IOException {
        byte[] bytes = in.readNBytes(maxBytes + 1);
        if (bytes.length > maxBytes) {
            throw CommandFailure.usage(file + " is larger than " + Sizes.of(maxBytes), "check the file's name");
        }
        return bytes;
    }

    private static byte[] bytes(Path file, int maxBytes) {
        if (Files.isDirectory(file)) {
            throw CommandFailure.usage(file + " is a directory", "give the path of a file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return bytes(in, file.toString(), maxBytes);
        } catch (NoSuchFileException e) {
            throw CommandFailure.usage(
                    "there is no file " + file,
                    "the current directory is " + Path.of("").toAbsolutePath());
        } catch (IOException e) {
            String why = e instanceof AccessDeniedException ? "permission denied" : String.valueOf(e.getMessage());
            throw CommandFailure.usage("cannot read " + file + ": " + why, "");
        }
    }

    /**
     * Finds JSON that follows a complete document. Comments and prose do not count, since they cannot change its meaning.
     *
     * @param end the index after the document's last character
     * @return the index in the text; empty if there is no more JSON
     */
    public static OptionalInt moreJson(String text, int end) {
        Matcher found = COMMENT_OR_JSON.matcher(text).region(end, text.length());
        while (found.find()) {
            if (found.group("json") != null) {
                return OptionalInt.of(found.start());
            }
        }
        return OptionalInt.empty();
    }

    /** Returns the number, from 1, of the line that contains this index. */
    public static long lineAt(String text, int index) {
        return 1 + text.chars().limit(index).filter(c -> c == '\n').count();
    }
}
