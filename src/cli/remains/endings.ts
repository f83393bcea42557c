/** For each kind of remaining item: the command that ends it, and the same action for the prompt. */
import { printableShellWord } from '../../base/text/shell-word.js';
import type { QuorateClient, RemainingItem } from '../../client/index.js';
import { splitNamespace } from '../../core/model/config-keys.js';
import { CommandError } from '../../terminal/exit-codes.js';

export interface Ending {
  readonly command: string;
  /** Absent if only a person can do it. */
  readonly run?: ((client: QuorateClient) => Promise<unknown>) | undefined;
}

/** Returns undefined if no command ends the item, or if its kind is newer than this program. */
export function endingOf(item: RemainingItem): Ending | undefined {
  const ending = endingOfKind(item);
  return ending && item.manual ? { command: ending.command } : ending;
}

function endingOfKind({ kind, name, details }: RemainingItem): Ending | undefined {
  const [detail = ''] = details;
  switch (kind) {
    case 'proposal':
      return { command: line('config withdraw', [name]), run: ({ config }) => config.proposals.withdraw(Number(name)) };
    case 'release': {
      const release = { namespace: splitNamespace(detail)?.namespace ?? '', id: Number(name) };
      return { command: line('config abort', [detail]), run: ({ config }) => config.releases.move(release, 'BACK') };
    }
    case 'token':
      return { command: revokeTokenLine(name, detail), run: ({ auth }) => auth.revokeToken(name, { user: detail }) };
    case 'grant':
      return { command: line('revoke', [name, ...detail.split(' ')]), run: ({ auth }) => auth.revoke(name, detail) };
    case 'webhook':
      if (details.length === 0)
        return { command: line('webhook remove', [name]), run: ({ webhooks }) => webhooks.delete(name) };
      return {
        command: line('webhook set', [name], `--namespace ${printableShellWord(details.join(','))}`),
        run: ({ webhooks }) => webhooks.update(name, { namespaces: details }),
      };
    case 'layer':
      return { command: line('config layers', [name], '--none'), run: (client) => removeLayers(client, name) };
    case 'access-keys':
      return { command: line('config delete', [name]), run: ({ config }) => config.delete(name) };
    case 'reference':
      return { command: line('config edit', [name]) };
    case 'password':
      return { command: line('user passwd', [name]) };
    case 'sasl-password':
      return { command: line('user sasl-password', [name]) };
    case 'issuer':
      return { command: line('issuer remove', [name]) };
    case 'certificate':
      return { command: line('certs rotate-ca', []) };
    default:
      return undefined;
  }
}

export function revokeTokenLine(name: string, user: string): string {
  return line('token revoke', [name], `--for ${printableShellWord(user)}`);
}

/** A name that starts with a hyphen must not become an option. */
function line(command: string, names: readonly string[], ...options: string[]): string {
  const words = names.map(printableShellWord);
  const rest = names.some((name) => name.startsWith('-')) ? [...options, '--', ...words] : [...words, ...options];
  return ['quorate', command, ...rest].join(' ');
}

async function removeLayers({ config }: QuorateClient, name: string): Promise<void> {
  const document = await config.get(name, { stable: true });
  if (!document) throw new CommandError(`${name} no longer exists`);
  const { value, version: ifVersion, contentType } = document;
  await config.put(name, value, { ifVersion, contentType, part: 'whole' });
}
