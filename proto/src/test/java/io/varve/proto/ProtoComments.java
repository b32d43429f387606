// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The comments of one .proto file. A path addresses an element as in {@code SourceCodeInfo}: pairs of a field number and an index. */
final class ProtoComments {
    private final String file;
    private final Map<List<Integer>, Location> locations;

    ProtoComments(FileDescriptorProto file) {
        this.file = file.getName();
        this.locations = file.getSourceCodeInfo().getLocationList().stream()
                .collect(Collectors.toMap(Location::getPathList, location -> location, (a, b) -> a));
    }

    /** Returns the paragraphs of an element's comment, each as one line. Fails if the element has no comment. */
    List<String> paragraphs(String name, Integer... path) {
        String comment = location(path).getLeadingComments();
        if (comment.isBlank()) {
            throw new AssertionError(file + ": " + name + " needs a comment for the reference");
        }
        return Arrays.stream(comment.strip().split("\\R\\s*\\R"))
                .map(paragraph -> paragraph.strip().replaceAll("\\s*\\R\\s*", " "))
                .toList();
    }

    /** Returns an element's comment as a cell of a Markdown table. */
    String cell(String name, Integer... path) {
        return GeneratedPage.cell(String.join(" ", paragraphs(name, path)));
    }

    /** Returns the comment that precedes the element's own, separated from it by a blank line; empty if there is none. */
    String heading(Integer... path) {
        return String.join(" ", location(path).getLeadingDetachedCommentsList()).strip();
    }

    private Location location(Integer... path) {
        return locations.getOrDefault(List.of(path), Location.getDefaultInstance());
    }
}
