/** The error reference: the doc comments of every reason and exit code in src/base/errors.ts. */
import { Code, ExitCode, reasons } from '../../src/base/errors.js';
import { docText, page, prose, read, table } from './markdown.js';

const source = 'src/base/errors.ts';

const introduction = `A failed request returns a gRPC status with a code, a message and details. The details
(\`grpc-status-details-bin\`, a \`google.rpc.Status\`) hold one \`google.rpc.ErrorInfo\` with the domain \`quorate\`, a
reason and metadata. Branch on the code or the reason. Messages are for people and may change. So that an error
fits the 4 KiB of headers that nginx accepts, a long message loses its middle, and so does metadata beyond 2 KB.

A failed request changes nothing unless its row says otherwise. A write that is known to be committed never returns
an error. The TypeScript client checks argument types before it sends a request, and throws a \`TypeError\` that names
the field.`;

const withoutReason = `Three statuses come from gRPC itself and have no \`ErrorInfo\`:

- \`RESOURCE_EXHAUSTED\`: a message is larger than 4 MiB, or a [memory limit](../operations/tuning.md) was reached.
- \`UNIMPLEMENTED\`: the method is unknown, or its [protocol is disabled](../operations/tuning.md).
- \`DEADLINE_EXCEEDED\`: the client's deadline passed before the member could return \`NO_QUORUM\`.`;

export function errorReference(): string {
  const text = read(source);
  const codeNames = new Map(Object.entries(Code).map(([name, code]) => [code, name]));
  const reasonRows = Object.entries(reasons).map(([reason, code]) => {
    const { meaning, action, metadata } = documentation(text, 'reasons', reason);
    return [`\`${reason}\``, codeNames.get(code) ?? '', meaning, action, metadata];
  });
  const exitRows = Object.entries(ExitCode)
    .sort(([, a], [, b]) => a - b)
    .map(([name, code]) => {
      const { meaning, action } = documentation(text, 'ExitCode', name);
      return [`${code}`, `\`${name}\``, meaning, action];
    });
  return page('Errors', source, [
    introduction,
    '## Reasons',
    table(['Reason', 'gRPC code', 'Meaning', 'What to do', 'Metadata'], reasonRows),
    withoutReason,
    '## Exit codes of a member',
    'A member that cannot continue logs what is wrong and what to do, then exits with one of these codes. The\n' +
      '[CLI reference](cli.md#quorate) lists the exit codes of the other commands.',
    table(['Code', 'Name', 'Meaning', 'What to do'], exitRows),
  ]);
}

function documentation(text: string, object: string, key: string): Record<'meaning' | 'action' | 'metadata', string> {
  const [, members = ''] = new RegExp(`^export const ${object} = \\{$(.*?)^\\}`, 'ms').exec(text) ?? [];
  const comment = [...members.matchAll(/(\/\*\*.*?\*\/)\s*(\w+):/gs)].find(([, , name]) => name === key)?.[1];
  if (comment === undefined) throw new Error(`${source}: ${object}.${key} has no doc comment`);
  const [meaning = '', ...tags] = docText(comment).split(/^@/m);
  const tag = (name: string) => prose(tags.find((each) => each.startsWith(name))?.slice(name.length) ?? '');
  return { meaning: prose(meaning), action: tag('action'), metadata: tag('metadata') };
}
