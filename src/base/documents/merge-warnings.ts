interface MergeFindings {
  readonly name: string;
  readonly springDiffers?: readonly string[] | undefined;
  readonly quotedKeys?: readonly string[] | undefined;
}

/** Describes how a program may read a merged document differently from its parts. */
export function mergeWarnings({ name, springDiffers = [], quotedKeys = [] }: MergeFindings): string[] {
  const warnings: string[] = [];
  if (quotedKeys.length > 0)
    warnings.push(
      `${name}: merging turns these YAML keys into strings: ${quotedKeys.join(', ')}; ` +
        'check that programs look them up as strings, and then quote them',
    );
  if (springDiffers.length > 0)
    warnings.push(
      `${name}: Spring would read ${springDiffers.join(', ')} differently from the separate files; ` +
        `to merge as Spring does, run "quorate config layers ${name} --merge spring"`,
    );
  return warnings;
}
