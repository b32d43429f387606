// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Finds the topics and groups that a request names, by the {@code identifies} options of its fields. <i>Immutable.</i> */
final class NamedResources {

    private static final int DEEPEST = 8;

    private final List<Path> paths = new ArrayList<>();

    /** @param through the fields that lead to the name, starting at the request */
    private record Path(List<FieldDescriptor> through, Resource resource) {}

    NamedResources(Descriptor request) {
        addPaths(request, List.of());
    }

    private void addPaths(Descriptor type, List<FieldDescriptor> through) {
        for (FieldDescriptor field : type.getFields()) {
            List<FieldDescriptor> path = new ArrayList<>(through);
            path.add(field);
            Resource resource = field.getOptions().getExtension(Options.identifies);
            if (resource != Resource.RESOURCE_UNSPECIFIED) {
                paths.add(new Path(List.copyOf(path), resource));
            } else if (field.getJavaType() == JavaType.MESSAGE && !field.isMapField() && path.size() < DEEPEST) {
                addPaths(field.getMessageType(), path);
            }
        }
    }

    Set<Resource> kinds() {
        return paths.stream().map(Path::resource).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Visits every name that is not empty. A name may be visited more than once. */
    void each(Message request, BiConsumer<Resource, String> action) {
        for (Path path : paths) {
            find(request, path, 0, action);
        }
    }

    private static void find(Object value, Path path, int depth, BiConsumer<Resource, String> action) {
        if (depth == path.through().size()) {
            String name = (String) value;
            if (!name.isEmpty()) {
                action.accept(path.resource(), name);
            }
            return;
        }
        Message message = (Message) value;
        FieldDescriptor field = path.through().get(depth);
        if (field.isRepeated()) {
            for (int i = 0, count = message.getRepeatedFieldCount(field); i < count; i++) {
                find(message.getRepeatedField(field, i), path, depth + 1, action);
            }
        } else if (field.getJavaType() != JavaType.MESSAGE || message.hasField(field)) {
            find(message.getField(field), path, depth + 1, action);
        }
    }
}
