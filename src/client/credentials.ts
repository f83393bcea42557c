/** Who a client says that it is: by its options, or else by the environment. */
import path from 'node:path';
import { QuorateError } from '../base/errors.js';
import { readSecretFile } from './secret-file.js';

/** A user and its password, or a token. Files must be closed to other users, and are read again when what they held is refused. */
export interface Credentials {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
}

export const credentialVariables = {
  user: 'QUORATE_USER',
  password: 'QUORATE_PASSWORD',
  passwordFile: 'QUORATE_PASSWORD_FILE',
  token: 'QUORATE_TOKEN',
  tokenFile: 'QUORATE_TOKEN_FILE',
} as const;

type Field = keyof Credentials;

/**
 * The environment adds only what the options lack: the password of their user, the user of their password, or everything. A user may be left without a password.
 * @throws QuorateError INVALID_FIELD for what contradicts itself, TypeError for what is no text
 */
export function chooseCredentials(given: Credentials, environment: NodeJS.ProcessEnv): Credentials {
  const option = (field: Field) => secretText(given[field] ?? '', field) || undefined;
  const variable = (field: Field) => environment[credentialVariables[field]] || undefined;
  const hasToken = option('token') ?? option('tokenFile');
  const hasPassword = option('password') ?? option('passwordFile');
  const ofPassword = hasToken || hasPassword ? option : variable;
  const ofToken = hasToken || hasPassword || option('user') ? option : variable;
  const chosen = {
    user: option('user') ?? (hasToken ? undefined : variable('user')),
    password: ofPassword('password'),
    passwordFile: ofPassword('passwordFile'),
    token: ofToken('token'),
    tokenFile: ofToken('tokenFile'),
  };
  const nameOf = (field: Field): string => (option(field) ? field : credentialVariables[field]);
  for (const [one, other] of exclusive)
    if (chosen[one] && chosen[other])
      throw new QuorateError('INVALID_FIELD', `give ${nameOf(one)} or ${nameOf(other)}, not both`);
  if ((chosen.password || chosen.passwordFile) && !chosen.user)
    throw new QuorateError('INVALID_FIELD', `a password needs a user: name one, or set ${credentialVariables.user}`);
  return chosen;
}

const exclusive = [
  ['password', 'passwordFile'],
  ['token', 'tokenFile'],
  ['user', 'token'],
  ['user', 'tokenFile'],
] as const;

/** Unlike the other checks it does not say what it was given. */
export function secretText(value: unknown, field: string): string {
  if (typeof value === 'string') return value;
  throw new TypeError(`${field} must be text`);
}

/** A password or token, where neither inspect() nor JSON finds it. */
export class Secret {
  #value: string;
  /** Where a newer one may be found. */
  readonly file: string | undefined;

  /** Undefined: there is none. @throws QuorateError INVALID_FIELD */
  static of({ password, passwordFile, token, tokenFile }: Credentials): Secret | undefined {
    if (token || tokenFile) return new Secret(token, tokenFile, checkToken);
    return password || passwordFile ? new Secret(password, passwordFile, (text) => text) : undefined;
  }

  private constructor(
    value: string | undefined,
    file: string | undefined,
    private readonly check: (text: string) => string,
  ) {
    const read = file ? readSecretFile(file) : undefined;
    this.#value = check(read?.secret ?? value ?? '');
    this.file = file && read?.lasts ? path.resolve(file) : undefined;
  }

  reveal(): string {
    return this.#value;
  }

  /** Whether its file holds another one now. @throws QuorateError INVALID_FIELD */
  reload(): boolean {
    const before = this.#value;
    if (this.file !== undefined) this.#value = this.check(readSecretFile(this.file).secret);
    return this.#value !== before;
  }
}

/** grpc-js would quote what a header cannot hold. */
function checkToken(text: string): string {
  const token = text.trim();
  if (/^[!-~]{1,4096}$/.test(token)) return token;
  throw new QuorateError('INVALID_FIELD', 'a token is one word of printable ASCII, of at most 4096 characters');
}
