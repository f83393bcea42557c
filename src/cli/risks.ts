/** Warns about changes that look like mistakes. A terminal is asked, and a script is stopped if the result would be wrong. */
import { Option } from 'commander';
import { concurrently } from '../base/async/concurrently.js';
import { mistypedName } from '../base/text/nearest-name.js';
import { fullName } from '../core/model/config-keys.js';
import { confirmed } from '../terminal/auth/prompts.js';
import { CommandError, CommandExit } from '../terminal/exit-codes.js';
import { counted, escapeControls } from '../terminal/output/table.js';
import type { DocumentName } from '../terminal/parse.js';
import { readableKeys } from '../terminal/readable-keys.js';
import type { Session } from '../terminal/session.js';
import type { Terminal } from '../terminal/terminal.js';
import { stableVersion } from './commands/config/former-version.js';
import { optionalRead } from './optional-read.js';

export interface ConfirmOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

export function yesOption(): Option {
  return new Option('--yes', 'confirm a risky change without being asked');
}

/** Returns true if a person reads the output and can be asked. Anything else counts as a script. */
export function isAttended({ format }: Session, { interactive, errorsRedirected }: Terminal): boolean {
  return interactive && !errorsRedirected && !format;
}

const namedConsumers = 3;
/** A warning must not make a command wait for the leader. */
const localRead = { consistency: 'serializable' } as const;

export class Risks {
  private isFound = false;
  private readonly harms: string[] = [];

  constructor(
    private readonly session: Session,
    private readonly terminal: Terminal,
  ) {}

  /** Records a hint whose warning has been printed already. It does not stop a script. */
  note(): void {
    this.isFound = true;
  }

  /** Records a wrong result whose warning has been printed already. It stops a script that has no --yes. */
  block(reason: string): void {
    this.harms.push(escapeControls(reason));
    this.note();
  }

  warn(text: string): void {
    this.terminal.writeError(`warning: ${escapeControls(text)}`);
    this.note();
  }

  /** Warns if a change would create a namespace that looks like a typo of another. */
  async checkNamespaces(namespaces: Iterable<string>): Promise<void> {
    const unused: string[] = [];
    // Listing the namespaces reads every key, so first rule out those that have a document.
    for (const namespace of new Set(namespaces)) if (!(await this.hasDocuments(namespace))) unused.push(namespace);
    if (unused.length === 0) return;
    const known = (await optionalRead(this.session.client.config.namespaces(localRead)))?.map(({ name }) => name) ?? [];
    for (const namespace of unused) {
      const meant = known.includes(namespace) ? undefined : mistypedName(namespace, known);
      if (meant) this.warn(`there is no namespace ${namespace} yet; did you mean ${meant}?`);
    }
  }

  /** Warns if a document does not exist, and its name looks like a typo of another's. */
  async checkDocument(name: DocumentName): Promise<void> {
    if (await stableVersion(this.session.client.config, name)) return;
    const known = (await optionalRead(readableKeys(this.session.client, name.namespace, localRead))) ?? [];
    const key = known.includes(name.key) ? undefined : mistypedName(name.key, known);
    if (key) this.warn(`there is no document ${fullName(name)} yet; did you mean ${fullName({ ...name, key })}?`);
  }

  /**
   * Warns about each document that has consumers.
   * @param blocks false if nothing may stop a script
   */
  async checkDeletions(names: readonly DocumentName[], blocks = true): Promise<void> {
    const { config } = this.session.client;
    const uses = await concurrently(names, async (name) => {
      const uptake = await optionalRead(config.consumers(name));
      // A document that does not exist can have consumers too.
      return { name, uptake: uptake?.total && (await stableVersion(config, name)) ? uptake : undefined };
    });
    for (const { name, uptake } of uses) {
      if (!uptake) continue;
      const named = [...new Set(uptake.consumers.map((each) => each.name))].filter(Boolean);
      const examples = named.length > 0 ? `, including ${named.slice(0, namedConsumers).join(', ')}` : '';
      this.warn(`${fullName(name)} is in use by ${counted(uptake.total, 'consumer')}${examples}`);
      if (blocks) this.block(`this would delete ${fullName(name)}, which is in use`);
    }
  }

  /**
   * Asks if a risk was found. Scripts are never asked, even if they run in a terminal with their output captured.
   * @throws CommandError if the user declines, or a script would get a wrong result
   */
  async confirm(question: string, { yes, dryRun }: ConfirmOptions): Promise<void> {
    const { session, terminal } = this;
    if (!this.isFound || yes || dryRun) return;
    if (!(isAttended(session, terminal) && (await confirmed(question, session)))) this.rejectHarm();
  }

  /** Like `confirm`, but asks even if no risk was found. */
  async review(question: string, { yes }: ConfirmOptions): Promise<void> {
    if (!yes && !(await confirmed(question, this.session))) this.rejectHarm();
  }

  private rejectHarm(): void {
    const [first, ...others] = this.harms;
    if (first === undefined) return;
    const more = others.length > 0 ? ` (and ${others.length} more)` : '';
    throw new CommandError(`nothing was changed: ${first}${more}; confirm with --yes`, CommandExit.PRECONDITION);
  }

  private async hasDocuments(namespace: string): Promise<boolean> {
    const options = { ...localRead, keysOnly: true, readableOnly: true, pageSize: 1 };
    const first = await optionalRead(this.session.client.config.list(namespace, options).next());
    // Without access to its documents, it is unknown whether the namespace exists.
    return first === undefined || !first.done;
  }
}
