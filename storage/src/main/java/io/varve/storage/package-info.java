// SPDX-License-Identifier: Apache-2.0
/**
 * The commit log on disk: storage directories, partition logs, the chunks that are appended to them, and the cache of
 * their tails. This module contains no network or cluster logic, and depends on {@code io.varve.record} and Netty's
 * buffers. The subpackages implement it; {@code file} (the file system interface) and {@code testkit} (its simulated
 * implementation) are meant for other modules too.
 */
@NullMarked
package io.varve.storage;

import org.jspecify.annotations.NullMarked;
