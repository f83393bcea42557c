/** Types that make the compiler find the code that would silently drop a new field. */

/** The names of a type's fields. protobuf's `_name` markers of optional fields do not count. */
export type FieldOf<Source, Omitted extends keyof Source = never> = Exclude<keyof Source, Omitted | `_${string}`>;

/**
 * `{ … } satisfies AllFields<Source, Omitted>` compiles only if the literal has every field of `Source` that is not
 * named in `Omitted`. Unlike a type annotation, it also requires the optional ones. If you have just added a field, copy
 * it here, or add it to `Omitted` if it does not belong here.
 */
export type AllFields<Source, Omitted extends keyof Source = never> = Record<FieldOf<Source, Omitted>, unknown> &
  Record<string, unknown>;
