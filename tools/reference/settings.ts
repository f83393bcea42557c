/** The settings reference: every setting in settings.yml, commented out or not, with the comment above it. */
import { page, prose, read, table } from './markdown.js';

export const settingsSource = 'tools/reference/settings.yml';

export interface Setting {
  /** For example `raft.heartbeat`. */
  readonly name: string;
  readonly description: string;
}

export function documentedSettings(): Setting[] {
  const settings: Setting[] = [];
  const parents: { indent: number; key: string }[] = [];
  let comment = '';
  for (const line of read(settingsSource).split('\n')) {
    const [, prefix, key] = /^( *(?:# +)?(?:- )?)([a-z]\w*):(?: |$)/.exec(line) ?? [];
    if (prefix === undefined || key === undefined) {
      comment = line === '' ? '' : `${comment} ${line.replace(/^[ #]*/, '')}`;
      continue;
    }
    const indent = prefix.replace('# ', '').length;
    while ((parents.at(-1)?.indent ?? -1) >= indent) parents.pop();
    parents.push({ indent, key });
    const name = parents.map((each) => each.key).join('.');
    // The fields of a list's items are described above the list, as "- `field`: description".
    const [description = '', ...fields] = comment.split(/ - (?=`\w+`: )/);
    const described = fields.map((field) => {
      const [, child = '', text = ''] = /^`(\w+)`: (.*)/.exec(field) ?? [];
      return { name: `${name}.${child}`, description: text };
    });
    if (!settings.some((each) => each.name === name)) settings.push({ name, description }, ...described);
    comment = '';
  }
  return settings;
}

export function settingsReference(): string {
  const settings = documentedSettings();
  const sections = settings.filter(({ name }) => !name.includes('.'));
  return page('Settings reference', settingsSource, [
    'Every member reads the same settings file, [cluster.yml](../../cluster.yml) by default, when it starts. A\n' +
      'duration is a number followed by `ms`, `s`, `m`, `h` or `d`. A size is a number followed by `KiB`, `MiB` or `GiB`.',
    'A dot in a name stands for nesting: `raft.election` is written as `raft: { election: 3s }`.',
    'Any line ending works. A no-break space where YAML needs a space, as in text pasted from a web page, is an error.',
    ...sections.flatMap(({ name, description }) => [
      `## ${name}`,
      prose(description),
      table(
        ['Setting', 'Description', 'Default'],
        settings.filter((each) => each.name.startsWith(`${name}.`)).map(row),
      ),
    ]),
  ]);
}

function row({ name, description }: Setting): string[] {
  const [text = '', defaultValue = ''] = prose(description).split(/ ?Default: /);
  return [`\`${name}\``, text, defaultValue];
}
