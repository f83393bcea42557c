import type { Command } from 'commander';
import { visibleName } from '../../../base/text/visible-name.js';
import type { AuditEntry, AuditQuery } from '../../../client/index.js';
import { callCommand, callSettings, printResult } from '../../../terminal/call.js';
import { type Cell, counted, escapeControls, table, time } from '../../../terminal/output/table.js';
import { pointInTime, positive } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authName, checkTokenName } from '../../auth/names.js';
import { failIfUnreachable, queryAllMembers } from './all-members.js';
import { verifyCommand } from './verify.js';

/** The commands for the actions that the audit log stores under another name. */
const commandNames = new Map([
  ['config finish', 'config promote'],
  ['config back', 'config abort'],
  ['config hold', 'config pause'],
  ['config next', 'config advance'],
  ['config forget', 'config redact'],
]);

export function auditCommands(terminal: Terminal): Command {
  return callCommand('audit', 'search the audit log of all members for changes and denied requests')
    .option('--who <user>', 'filter by user, or "anonymous"')
    .option('--token-name <name>', 'filter by the token or workload rule that the caller presented', authName)
    .option('--what <name>', 'filter by document, service, key, user, role or member; a trailing * matches a prefix')
    .option(
      '--since <time>',
      'show entries since a duration ago, such as 2d, or since a time, such as 2026-03-01T09:30Z',
      pointInTime,
    )
    .option('--denied', 'show only denied requests')
    .option('--logins', 'include successful logins')
    .option('--limit <count>', 'maximum number of entries; the newest are shown', positive, 100)
    .addCommand(verifyCommand(terminal))
    .addHelpText(
      'after',
      `
Requires the "audit" permission. If a member does not respond, the entries of the other members are shown and
the exit code is 5.

Examples:
  quorate audit --who ann --what 'prod/web/*' --since 2d
  quorate audit --who ci --token-name deploy
  quorate audit --denied --limit 20`,
    )
    .action(async (options: AuditQuery & { denied?: boolean; limit: number }, command: Command) => {
      const { who, what, tokenName, since, denied, logins, limit } = options;
      checkTokenName(tokenName ?? '');
      const settings = callSettings(command, terminal);
      const query = { who, what, tokenName, since, refused: denied, logins, limit: limit + 1 };
      const { responses, unreachable } = await queryAllMembers(settings, terminal, (client, at) =>
        client.audit.list(at, query),
      );
      const all = responses.flatMap(({ entries }) => entries).sort((a, b) => a.time.getTime() - b.time.getTime());
      const entries = all.slice(-limit);
      const more = all.length > limit;
      const removedMembers = [...new Set(responses.flatMap((each) => each.removedMembers ?? []))];
      const removed = removedMembers.length > 0 && { removedMembers };
      if (responses.length > 0)
        printResult(terminal, settings.format, { entries, more, silent: unreachable, ...removed }, () =>
          entries.length === 0 ? 'no entries' : table(header, entries.map(rowOf), ['REVISION', 'MEMBER', 'PROTOCOL']),
        );
      if (more && !settings.format)
        terminal.writeError(`showing the newest ${counted(limit, 'entry', 'entries')}; use --limit to see more`);
      if (removed && !settings.format)
        terminal.writeError(
          escapeControls(
            `note: the entries of removed members are not shown (${removedMembers.join(', ')}); look in the audit files from their hosts`,
          ),
        );
      failIfUnreachable(unreachable);
    });
}

const header = ['TIME (UTC)', 'MEMBER', 'WHO', 'FROM', 'PROTOCOL', 'OUTCOME', 'REVISION', 'WHAT'];

function rowOf(entry: AuditEntry): Cell[] {
  const { member, user, via, token, from, protocol, call, action, name, detail, outcome, revision, count } = entry;
  const ended = entry.revoked ? 'revoked token' : 'expired token';
  const noun = via === 'invalid' ? ended : via === 'jwt' ? 'rule' : 'token';
  const credential = token === undefined ? via : `${noun} ${visibleName(token)}`;
  const how = [credential, entry.sub, entry.workload].filter(Boolean).join(', ');
  const who = user === undefined ? `(${via})` : `${visibleName(user)} (${how})`;
  const note = detail ?? (name === undefined && call);
  const what = [commandNames.get(action) ?? action, name, note && `(${note})`].filter(Boolean).join(' ');
  return [
    time(entry.time.getTime()),
    member,
    who,
    from,
    protocol,
    count > 1 ? `${outcome} x${count}` : outcome,
    revision,
    what,
  ];
}
