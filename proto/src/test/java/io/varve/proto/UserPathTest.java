// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UserPathTest {
    private static final Map<String, String> ENVIRONMENT = Map.of("HOME", "/h/anna", "DISK", "/mnt/$1");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            /var/lib/varve      | /var/lib/varve
            data/1              | data/1
            -                   | -
            ~                   | /h/anna
            ~/varve             | /h/anna/varve
            $HOME/varve         | /h/anna/varve
            ${HOME}/varve       | /h/anna/varve
            "/var/lib/varve"    | /var/lib/varve
            '~/varve'           | /h/anna/varve
            ${DISK}/varve       | /mnt/$1/varve
            /srv/$DISK          | /srv/mnt/$1
            it's/here           | it's/here
            a~b                 | a~b
            price$              | price$
            """)
    void shouldReadWhatAShellWouldHaveMadeOfIt(String text, String path) {
        assertThat(UserPath.of(text, ENVIRONMENT)).isEqualTo(Path.of(path));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            $DATA/varve         | is '$DATA/varve', but the variable DATA is not set
            /srv/${CLUSTER}/1   | is '/srv/${CLUSTER}/1', but the variable CLUSTER is not set
            ~bert/varve         | only a shell can expand another user's home directory
            file:///var/varve   | is the URL 'file:///var/varve', but must be a file system path
            ""                  | is empty; write . for the working directory
            ``                  | is empty; write . for the working directory
            """)
    void shouldRefuseWhatWouldBecomeADirectoryThatNobodyMeans(String text, String sentence) {
        assertThatThrownBy(() -> UserPath.of(text, ENVIRONMENT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(sentence);
    }

    @Test
    void shouldTakeWhatIsThereAsItIs(@TempDir Path directory) throws IOException {
        Path odd = Files.createFile(directory.resolve("$report"));

        assertThat(UserPath.of(odd.toString(), ENVIRONMENT)).isEqualTo(odd);
    }
}
