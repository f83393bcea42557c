import { type Credentials, credentialVariables as variables } from '../../client/credentials.js';

/** The program calls as the one who runs it. But a secret that was typed or piped gets into no environment: then the program has no name. */
export function inheritedCredentials(own: Credentials, environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const password = own.password === environment[variables.password] ? own.password : undefined;
  return {
    [variables.user]: password || own.passwordFile ? own.user : undefined,
    [variables.password]: password,
    [variables.passwordFile]: own.passwordFile,
    [variables.token]: own.token === environment[variables.token]?.trim() ? own.token : undefined,
    [variables.tokenFile]: own.tokenFile,
  };
}
