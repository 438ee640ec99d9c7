/**
 * What a new coordination store implements: sessions, keys with revisions, and watches.
 * <p>
 * <b>Unstable:</b> any release may change this package, because it follows sm's protocol
 * for ownership. Run the test kit's contract tests against your store with each release.
 */
@NullMarked
package dev.sm.coordination;

import org.jspecify.annotations.NullMarked;
