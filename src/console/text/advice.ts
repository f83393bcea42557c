/** Members advise the flags of the CLI. This rewords that advice for the console's controls. */

const rewordings: readonly (readonly [RegExp, string])[] = [
  [
    /--override bypasses the freeze for documents and service settings/,
    'an override bypasses the freeze for service settings and, in the CLI, for documents',
  ],
  [
    /"config \w+" and "config \w+" take --override|use "config delete --override"/,
    'a user with the permission "config override" can bypass the policy',
  ],
  [/needs --override REASON/, 'needs a reason for an override'],
  [/use "quorate config release", or --to with copy or propose/, 'publish it as a canary release'],
  [/, or --to with copy or propose/, ''],
  [/publish with --replace/, 'replace it with this change'],
  [/ with --again| \(--(force|part \w+|merge spring)\)/g, ''],
  [/release it with (--tolerate \S+) --again/, 'release it again with "quorate config release … $1 --again"'],
  [/--force discards/, 'if you confirm it, the undo discards'],
  [/--partial undoes the rest/, 'you can skip the blocked steps'],
  [/(--whole|.quorate undo .* --whole.( and so on)?) undoes all of it/, 'you can undo the whole change instead'],
  [/use --skip-existing, then check them with --dry-run|use --skip-existing/, 'skip validating the existing documents'],
  [/or --skip-existing/, 'or skip validating the existing documents'],
  [/add a --condition/, 'add a metric condition'],
  [/with --grant for it/, 'with that grant'],
  [/with --secrets/, 'that may read secrets'],
];

export function withoutFlags(message: string): string {
  return rewordings.reduce((text, [advice, reworded]) => text.replace(advice, reworded), message);
}
