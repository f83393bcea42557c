/** Helpers shared by the certificate commands. The X.509 library is loaded lazily to keep other commands fast. */

import { X509Certificate } from 'node:crypto';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { isHost } from '../../../base/settings/address.js';
import { errorMessage } from '../../../base/thrown.js';
import { settingsFileOf } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { filePath, positive } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { CertificateFolder } from '../../pki/folder.js';

export interface FolderOptions {
  readonly dir: string;
}

export interface ValidityOptions extends FolderOptions {
  readonly days: number | undefined;
}

export function withFolder(command: Command): Command {
  return command
    .option('--dir <directory>', 'directory of the CA (default: certs, next to the settings file)', filePath)
    .hook('preAction', (self) => {
      self.opts().dir ??= path.join(path.dirname(settingsFileOf(self)), 'certs');
    });
}

export function withDays(command: Command): Command {
  return withFolder(command).option(
    '--days <number>',
    'validity in days (default: 825, the longest that macOS and iOS accept)',
    positive,
  );
}

export async function openFolder({ dir }: FolderOptions): Promise<CertificateFolder> {
  const { CertificateFolder: Folder } = await import('../../pki/folder.js');
  return new Folder(dir);
}

/** @throws CommandError if there is no CA */
export async function openAuthority(options: FolderOptions) {
  const folder = await openFolder(options);
  try {
    return { folder, authority: folder.authority };
  } catch (error) {
    throw new CommandError(errorMessage(error), CommandExit.NOT_FOUND);
  }
}

/**
 * Opens the CA to issue a certificate, which cannot outlast it. Warns if that shortens the certificate.
 * @throws CommandError if there is no CA, or it has expired
 */
export async function openIssuer(options: ValidityOptions, terminal: Terminal) {
  const opened = await openAuthority(options);
  const { dayOf } = await import('../../../net/tls/credentials.js');
  const { expiryOf } = await import('../../../net/tls/certificate-path.js');
  const { maxValidityDays } = await import('../../pki/authority.js');
  const end = expiryOf(new X509Certificate(opened.authority.cert));
  const daysLeft = (end - Date.now()) / 86_400_000;
  if (daysLeft <= 0)
    throw new CommandError(
      `the CA in ${options.dir} expired on ${dayOf(end)}, so nobody would trust a new certificate: ` +
        'run "quorate certs rotate-ca" and "quorate certs rotate-ca --finish", ' +
        'then issue all certificates again and distribute ca.crt',
      CommandExit.PRECONDITION,
    );
  if (daysLeft < (options.days ?? maxValidityDays))
    terminal.writeError(
      `warning: the CA expires on ${dayOf(end)}, and this certificate with it: replace the CA with "quorate certs rotate-ca"`,
    );
  return opened;
}

/** Parses a name by the same rules as the settings file. */
export function nodeName(text: string): string {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(text))
    throw new InvalidArgumentError(
      'A name may contain only letters, digits, ".", "_" and "-", and must start with a letter or digit.',
    );
  return text;
}

/** Parses a member name, rejecting any whose files would overwrite the CA's or a client's files. */
export function memberName(text: string): string {
  if (/^(ca$|client-)/i.test(text))
    throw new InvalidArgumentError(
      `A certificate for "${text}" would overwrite CA or client files: use another directory for it.`,
    );
  return nodeName(text);
}

export function host(text: string): string {
  if (!isHost(text)) throw new InvalidArgumentError('Expected a host name or an IP address, without a port.');
  return text;
}

export function hosts(text: string, previous: readonly string[] = []): string[] {
  return [...previous, host(text)];
}
