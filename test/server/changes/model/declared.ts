/** Compares what a command wrote with what it declares. A record that this file does not know is a violation. */
import type { Omission } from '../../../../src/base/change-kinds.js';
import { clusterEvents } from '../../../../src/core/machine/changes/declarations.js';
import { declarations } from '../../../../src/core/machine/commands/all.js';
import type { Commit } from './world.js';

/** The records that state.ts observes, those that follow from them, and the timeline's own. */
const observed =
  /^(\/quorate\/(config|history|purged|layers|release|schema|namespace|service|nacos-service|registry|mark|weight)|user|role|token|revoked|issuer|state|quota|webhook|change)\//;

const exempt: Readonly<Record<Omission, RegExp>> = {
  rawKeys: /^raw /,
  registrations: /^\/quorate\/consul\//,
  proposals: /^\/quorate\/proposal/,
  housekeeping: /^grave|^\/quorate\/evacuation\//,
};

export function* undeclaredIn({ command, writes, entries }: Commit): Generator<string> {
  if (!command) return;
  const declaration = declarations[command.kind === 'bulk' ? 'configPublish' : command.kind];
  for (const { kind } of entries)
    if (![declaration, clusterEvents].some(({ timeline }) => timeline.entries?.includes(kind)))
      yield `undeclared: ${command.kind} caused an entry of kind ${kind}`;
  for (const write of writes) {
    if (write.kind !== 'version' && write.kind !== 'named') continue;
    const name = write.kind === 'named' ? write.name : write.version.key.replace(/^(?!\/quorate\/)/, 'raw ');
    if (!observed.test(name) && !declaration.timeline.omits?.some((omission) => exempt[omission].test(name)))
      yield `undeclared: ${command.kind} wrote ${name}`;
  }
}
