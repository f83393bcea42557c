/** What `quorate invite` writes for a new member: all that its machine needs, in one file. */
import { readFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { parseAddress } from '../../base/address.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { CredentialSource } from '../../net/tls/credentials.js';

const text = z.string().min(1);

const schema = z.object({
  cluster: text,
  name: text,
  /** "host:port" */
  client: text,
  peer: text,
  /** Client addresses of members that let it in; none: it founds the cluster. */
  members: z.array(text),
  /** Until when it may found it: a member that has lost its data must not found another one. */
  foundsUntil: z.iso.datetime().optional(),
  /** It is not made a voter. */
  stayLearner: z.boolean().optional(),
  cert: text,
  key: text,
  ca: text,
});
export type JoinFile = z.output<typeof schema>;

/** @throws Error with a sentence that names the file */
export function readJoinFile(file: string): JoinFile {
  let content: string;
  try {
    content = readFileSync(file, 'utf8');
  } catch (error) {
    throw new Error(`the join file ${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
  const parsed = schema.safeParse(parsedYaml(content));
  if (!parsed.success) throw new Error(`${file} is not a join file: make one with "quorate invite"`);
  return parsed.data;
}

/** For a member that starts with it. @throws FatalError SETTINGS */
export function invitationIn(file: string): JoinFile {
  try {
    return readJoinFile(file);
  } catch (error) {
    throw new FatalError(error instanceof Error ? error.message : String(error), ExitCode.SETTINGS);
  }
}

export function joinFileText(content: JoinFile): string {
  const { name } = content;
  return `# Member ${name} starts with this file: quorate member --join-file ${name}.join
# It has the private key of ${name}: whoever reads it can act as this member.
${stringify(content, { lineWidth: 0 })}`;
}

/** A new file in its place is a new certificate. */
export function credentialsOfJoinFile(file: string): CredentialSource {
  const { name, client, peer } = readJoinFile(file);
  const [own, others] = [client, peer].map(parseAddress);
  const ports = `--client-port ${own?.port} --peer-port ${others?.port}`;
  return { read: () => readJoinFile(file), renewal: `quorate invite ${name} ${own?.host} ${ports}` };
}

function parsedYaml(content: string): unknown {
  try {
    return parse(content);
  } catch {
    return undefined;
  }
}
