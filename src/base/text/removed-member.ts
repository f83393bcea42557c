import { shellWord } from './shell-word.js';

/**
 * The advice for the host of a removed member, which both the CLI and the member's last log line give.
 * @param paths known only to the member itself
 */
export function removedMemberAdvice(paths?: { readonly audit: string; readonly data: string }): string[] {
  const audit = paths ? shellWord(paths.audit) : '(audit/ in its data directory, unless audit.directory is set)';
  const data = paths ? ` ${shellWord(paths.data)}` : '';
  return [
    `save its audit log ${audit}, because no other member has these entries and "quorate audit" no longer shows them`,
    `then wipe its data directory${data}, its TLS key and its master key file: the directory holds all data, the password hashes and the session signing key`,
    'if anyone else may have read the directory, run "quorate secrets rotate --session-key", which ends all sessions',
  ];
}
