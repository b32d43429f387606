// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The directory tree of a simulated file system. It tracks the dirty files and directories, so that a power loss need not process the
 * contents of clean ones.
 *
 * <p><i>Confined to the {@code SimFs} lock.</i>
 */
final class SimTree {
    private static final int PRUNE_AT = 64;

    private SimFolder root = new SimFolder();
    /** Caches the nodes by path. It is never iterated, because its order is not deterministic. */
    private final Map<Path, SimNode> nodesByPath = new HashMap<>();
    /** The files in the order in which they became dirty. Some may have been flushed since. */
    private List<SimFile> dirtyFiles = new ArrayList<>();

    private final List<SimFolder> dirtyFolders = new ArrayList<>();
    private int pruneAt = PRUNE_AT;
    private long usedBytes;

    @Nullable
    SimNode find(Path path) {
        SimNode node = nodesByPath.get(path);
        if (node == null) {
            Path parent = path.getParent();
            if (parent == null) {
                return root;
            }
            node = find(parent) instanceof SimFolder folder ? folder.get(name(path)) : null;
            if (node != null) {
                nodesByPath.put(path, node);
            }
        }
        return node;
    }

    /** Returns the parent directory of {@code path}, or null if it does not exist. */
    @Nullable
    SimFolder parent(Path path) {
        Path parent = path.getParent();
        return parent == null ? null : find(parent) instanceof SimFolder folder ? folder : null;
    }

    static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    void add(SimFolder folder, Path path, SimNode node) {
        markDirty(folder);
        folder.add(name(path), node);
        nodesByPath.put(path, node);
        if (node instanceof SimFile file) {
            count(file);
        }
    }

    private void count(SimFile file) {
        file.named = true;
        usedBytes += file.size();
    }

    void remove(SimFolder folder, Path path) {
        markDirty(folder);
        unlink(folder.get(name(path)), path);
        folder.remove(name(path));
    }

    void rename(SimFolder folder, Path from, Path to) {
        markDirty(folder);
        unlink(folder.get(name(to)), to);
        SimNode node = folder.get(name(from));
        folder.rename(name(from), name(to));
        nodesByPath.remove(from);
        if (node instanceof SimFolder) {
            nodesByPath.clear(); // the paths of all its descendants have changed
        }
    }

    private void unlink(@Nullable SimNode node, Path path) {
        nodesByPath.remove(path);
        if (node instanceof SimFolder) {
            nodesByPath.clear();
        } else if (node instanceof SimFile file) {
            file.named = false;
            usedBytes -= file.size();
        }
    }

    private void markDirty(SimFolder folder) {
        if (!folder.isDirty()) {
            dirtyFolders.add(folder);
        }
    }

    void force(SimFolder folder) {
        if (folder.isDirty()) {
            folder.force();
            dirtyFolders.remove(folder);
        }
    }

    /** Tracks a file that has changed. */
    void markDirty(SimFile file) {
        if (file.watched) {
            return;
        }
        file.watched = true;
        if (dirtyFiles.size() >= pruneAt) {
            List<SimFile> still = new ArrayList<>();
            for (SimFile each : dirtyFiles) {
                each.watched = each.isDirty();
                if (each.watched) {
                    still.add(each);
                }
            }
            dirtyFiles = still;
            pruneAt = Math.max(PRUNE_AT, 2 * still.size());
        }
        dirtyFiles.add(file);
    }

    void addUsedBytes(SimFile file, long bytes) {
        if (file.named) {
            usedBytes += bytes;
        }
    }

    /** Returns the total size of the files that have a name. */
    long usedBytes() {
        return usedBytes;
    }

    void losePower(SplittableRandom random) {
        dirtyFolders.forEach(folder -> folder.losePower(random));
        for (SimFile file : dirtyFiles) {
            file.losePower(random);
            file.watched = false;
        }
        resetTracking();
    }

    private void resetTracking() {
        nodesByPath.clear();
        dirtyFolders.clear();
        dirtyFiles.clear();
        usedBytes = 0;
        count(root);
    }

    private void count(SimFolder folder) {
        for (SimNode node : folder.names().values()) {
            if (node instanceof SimFile file) {
                count(file);
            } else if (node instanceof SimFolder below) {
                count(below);
            }
        }
    }

    SimFolder copy() {
        return root.copy();
    }

    /** Replaces the whole tree with a copy of {@code image}. */
    void replaceWith(SimFolder image) {
        root = image.copy();
        resetTracking();
    }

    /** Durably adds or replaces a file, and creates its missing parent directories. */
    void put(Path path, SimFile file) {
        SimNode old = find(path);
        folder(path.getParent()).put(name(path), file);
        unlink(old, path);
        count(file);
    }

    private SimFolder folder(@Nullable Path path) {
        if (path == null || path.getParent() == null) {
            return root;
        }
        if (find(path) instanceof SimFolder folder) {
            return folder;
        }
        SimFolder created = new SimFolder();
        folder(path.getParent()).put(name(path), created);
        return created;
    }

    /** Returns all files, sorted by path. */
    Map<Path, SimFile> files() {
        Map<Path, SimFile> all = new TreeMap<>();
        collect(Path.of("/"), root, all);
        return all;
    }

    private static void collect(Path path, SimFolder folder, Map<Path, SimFile> into) {
        folder.names().forEach((name, node) -> {
            if (node instanceof SimFile file) {
                into.put(path.resolve(name), file);
            } else if (node instanceof SimFolder below) {
                collect(path.resolve(name), below, into);
            }
        });
    }
}
