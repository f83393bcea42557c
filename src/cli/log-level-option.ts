import { Option } from 'commander';

/** The option of the commands that run until they are stopped, and have no settings file. */
export function logLevelOption(): Option {
  return new Option('--log-level <level>', 'log level').choices(['debug', 'info', 'warn', 'error']).default('info');
}
