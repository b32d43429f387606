// SPDX-License-Identifier: Apache-2.0
/** What the registry needs of a schema language: parsing, printing, comparing, and converting values to and from JSON. */
@NullMarked
package io.varve.schemas.format;

import org.jspecify.annotations.NullMarked;
