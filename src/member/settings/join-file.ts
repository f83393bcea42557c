/** The join file that `quorate invite` writes. It contains everything that a new member's host needs. */
import { readFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { ExitCode, FatalError } from '../../base/errors.js';
import { findFalseSpace, lineAt, withLineFeeds } from '../../base/formats/yaml-spaces.js';
import { parseAddress } from '../../base/settings/address.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { errorMessage } from '../../base/thrown.js';
import type { CredentialSource } from '../../net/tls/credentials.js';

const text = z.string().min(1);

const schema = z.object({
  cluster: text,
  name: text,
  /** "host:port" */
  client: text,
  peer: text,
  /** Client addresses of the members to join through. If empty, this member bootstraps the cluster. */
  members: z.array(text),
  /** Deadline for bootstrapping, so that a member that later loses its data does not bootstrap a second cluster. */
  foundsUntil: z.iso.datetime().optional(),
  /** The hash of root's password, in the file that bootstraps the cluster. */
  rootHash: text.optional(),
  /** If true, the member is not promoted to voter. */
  stayLearner: z.boolean().optional(),
  /** Admits the member to a cluster that has authentication enabled. See net/tls/join-ticket.ts. */
  ticket: text.optional(),
  cert: text,
  key: text,
  ca: text,
});
export type JoinFile = z.output<typeof schema>;

/** @throws Error with a message that names the file */
export function readJoinFile(file: string): JoinFile {
  let content: string;
  try {
    content = decodeTextFile(readFileSync(file)).text;
  } catch (error) {
    throw new Error(`cannot read join file ${file}: ${errorMessage(error)}`);
  }
  const space = findFalseSpace(content);
  if (space) throw new Error(`${file}:${lineAt(content, space.offset)}: this line has ${space.message}`);
  const parsed = schema.safeParse(parsedYaml(content));
  if (!parsed.success) throw new Error(`${file} is not a join file: create one with "quorate invite"`);
  return parsed.data;
}

/** Reads the join file at member startup. @throws FatalError SETTINGS */
export function loadJoinFile(file: string): JoinFile {
  try {
    return readJoinFile(file);
  } catch (error) {
    throw new FatalError(errorMessage(error), ExitCode.SETTINGS);
  }
}

export function joinFileText(content: JoinFile): string {
  const { name } = content;
  return `# Start member ${name} with this file: quorate member --join-file ${name}.join
# It contains the private key of ${name}: anyone who can read it can impersonate this member.
${stringify(content, { lineWidth: 0 })}`;
}

/** Replacing the join file rotates the certificate. */
export function credentialsOfJoinFile(file: string): CredentialSource {
  const { name, client, peer } = readJoinFile(file);
  const [own, others] = [client, peer].map(parseAddress);
  const ports = `--client-port ${own?.port} --peer-port ${others?.port}`;
  return { read: () => readJoinFile(file), renewal: `quorate invite ${name} ${own?.host} ${ports}` };
}

function parsedYaml(content: string): unknown {
  try {
    return parse(withLineFeeds(content));
  } catch {
    return undefined;
  }
}
