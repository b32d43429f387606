// SPDX-License-Identifier: Apache-2.0
/** Object stores: a directory or an S3 bucket, and the threads that call them (O12). */
@NullMarked
package io.varve.tiering.store;

import org.jspecify.annotations.NullMarked;
