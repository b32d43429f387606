// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.security.ClientText;
import io.varve.proto.v1.RestoreNote;
import java.util.ArrayList;
import java.util.List;

/** Collects what a restore leaves out, within a bounded size. <i>Confined to the loop.</i> */
final class RestoreNotes {
    private static final int NOTES_MAX = 1000;

    private final List<RestoreNote> notes = new ArrayList<>();
    private int count;

    void add(String sentence) {
        add(sentence, false);
    }

    void add(String sentence, boolean needsAction) {
        var note = RestoreNote.newBuilder()
                .setMessage(ClientText.escaped(sentence, 1000))
                .setNeedsAction(needsAction);
        count++;
        if (notes.size() > NOTES_MAX) {
            note.setNeedsAction(notes.remove(NOTES_MAX).getNeedsAction() || needsAction)
                    .setMessage((count - NOTES_MAX) + " further warnings are not shown");
        }
        notes.add(note.build());
    }

    void needAction(String sentence) {
        add(sentence, true);
    }

    List<RestoreNote> list() {
        return notes;
    }
}
