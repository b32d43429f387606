// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import io.varve.broker.error.BrokerException;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Schema;
import java.util.ArrayList;
import java.util.List;

/** Compares two schemas line by line. */
final class SchemaDiff {
    private static final int CONTEXT_LINES = 3;
    /** The algorithm's time and memory grow with the square of the changed lines. */
    private static final int CHANGED_LINES_MAX = 1000;

    private SchemaDiff() {}

    /** Returns the hunks of a unified diff. */
    static List<String> between(Schema from, Schema to) {
        List<String> before = lines(from);
        var patch = DiffUtils.diff(before, lines(to), new DiffAlgorithmListener() {
            @Override
            public void diffStart() {}

            @Override
            public void diffStep(int changedLines, int max) {
                if (changedLines > CHANGED_LINES_MAX) {
                    throw new BrokerException(
                            ErrorReason.ERROR_REASON_INVALID_REQUEST,
                            "the two versions differ in more than " + CHANGED_LINES_MAX + " lines",
                            "save both with `varve schema get`, and compare the files");
                }
            }

            @Override
            public void diffEnd() {}
        });
        int fileNameLines = 2;
        return UnifiedDiffUtils.generateUnifiedDiff("", "", before, patch, CONTEXT_LINES).stream()
                .skip(fileNameLines)
                .toList();
    }

    /** Two versions may differ only in their references or their metadata. */
    private static List<String> lines(Schema schema) {
        List<String> lines = new ArrayList<>();
        schema.getReferencesList()
                .forEach(each -> lines.add(
                        "// reference " + each.getName() + " = " + each.getSubject() + ":" + each.getVersion()));
        if (!schema.getMetadataJson().isEmpty()) {
            lines.add("// metadata " + schema.getMetadataJson());
        }
        schema.getText().lines().forEach(lines::add);
        return lines;
    }
}
