/** The CLI's top-level commands. */

import type { Command } from 'commander';
import { withPrintableText } from '../terminal/output/printable.js';
import type { Terminal } from '../terminal/terminal.js';
import { rootCommand, runWith } from './root.js';
import type { Subcommands } from './subcommands.js';

const commands: Subcommands = {
  init: async () => (await import('./commands/init.js')).initCommand,
  up: async () => (await import('./commands/up.js')).upCommand,
  member: async () => (await import('./commands/member.js')).memberCommand,
  agent: async () => (await import('./commands/agent.js')).agentCommand,
  kubernetes: async () => (await import('./commands/kubernetes/index.js')).kubernetesCommands,
  region: async () => (await import('./commands/region/index.js')).regionCommands,
  context: async () => (await import('./commands/context/index.js')).contextCommands,
  status: async () => (await import('./commands/status.js')).statusCommand,
  doctor: async () => (await import('./commands/doctor.js')).doctorCommand,
  ui: async () => (await import('./commands/ui.js')).uiCommand,
  config: async () => (await import('./commands/config/index.js')).configCommands,
  undo: async () => (await import('./commands/undo.js')).undoCommand,
  plan: async () => (await import('./commands/plan.js')).planCommand,
  apply: async () => (await import('./commands/apply.js')).applyCommand,
  describe: async () => (await import('./commands/describe.js')).describeCommand,
  kv: async () => (await import('./commands/kv/index.js')).kvCommands,
  service: async () => (await import('./commands/service/index.js')).serviceCommands,
  changes: async () => (await import('./commands/changes/index.js')).changesCommand,
  run: async () => (await import('./commands/run.js')).runCommand,
  lock: async () => (await import('./commands/lock.js')).lockCommand,
  xds: async () => (await import('./commands/xds/index.js')).xdsCommands,
  cluster: async () => (await import('./commands/cluster/index.js')).clusterCommands,
  auth: async () => (await import('./commands/auth/index.js')).authCommands,
  user: async () => (await import('./commands/auth/user.js')).userCommands,
  role: async () => (await import('./commands/auth/role.js')).roleCommands,
  grant: async () => (await import('./commands/auth/grant.js')).grantCommand,
  revoke: async () => (await import('./commands/auth/grant.js')).revokeCommand,
  token: async () => (await import('./commands/auth/token.js')).tokenCommands,
  issuer: async () => (await import('./commands/issuer/index.js')).issuerCommands,
  'who-can': async () => (await import('./commands/auth/who-can.js')).whoCanCommand,
  login: async () => (await import('./commands/auth/login.js')).loginCommand,
  logout: async () => (await import('./commands/auth/logout.js')).logoutCommand,
  whoami: async () => (await import('./commands/auth/whoami.js')).whoamiCommand,
  usage: async () => (await import('./commands/usage.js')).usageCommand,
  quota: async () => (await import('./commands/quota/index.js')).quotaCommands,
  webhook: async () => (await import('./commands/webhook/index.js')).webhookCommands,
  secrets: async () => (await import('./commands/secrets/index.js')).secretsCommands,
  certs: async () => (await import('./commands/certs/index.js')).certificateCommands,
  invite: async () => (await import('./commands/invite.js')).inviteCommand,
  audit: async () => (await import('./commands/audit/index.js')).auditCommands,
  backup: async () => (await import('./commands/backup/index.js')).backupCommands,
  data: async () => (await import('./commands/data/index.js')).dataCommands,
  import: async () => (await import('./commands/import.js')).importCommand,
  export: async () => (await import('./commands/export.js')).exportCommand,
  completion: async () => (await import('./commands/completion.js')).completionCommand.bind(undefined, program),
  options: async () => (await import('./commands/options.js')).optionsCommand,
  'exit-codes': async () => (await import('./commands/exit-codes.js')).exitCodesCommand,
};

/** Runs a command line (the arguments after the script name) and returns the exit code. */
export async function run(line: readonly string[], rawTerminal: Terminal): Promise<number> {
  const terminal = withPrintableText(rawTerminal);
  return runWith(await program(terminal, line), line, terminal);
}

/** Builds the command tree, loading only the commands that `line` needs. An empty line loads all commands. */
export function program(terminal: Terminal, line: readonly string[] = []): Promise<Command> {
  return rootCommand(terminal, commands, line);
}
