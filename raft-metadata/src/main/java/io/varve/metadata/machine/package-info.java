// SPDX-License-Identifier: Apache-2.0
/**
 * The metadata state machine, which applies commands to images and is the only writer of the metadata. It is pure and
 * total: it uses no clocks, random numbers, threads or files, and no command can make it throw. Every voter runs this
 * code on the same log and must compute the same bytes, so a change of meaning needs a new command version.
 *
 * <p>This also applies to some error messages. When a command with a request id changes the image, its result is stored
 * in the image. If a request to create or delete several topics succeeds only in part, the stored result includes the
 * messages and hints for the refused topics. Those texts must therefore stay the same in all releases that can run
 * together.
 */
@NullMarked
package io.varve.metadata.machine;

import org.jspecify.annotations.NullMarked;
