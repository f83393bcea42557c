/**
 * Runs the Python, Go or Java example on a temporary cluster, and checks every step.
 *
 *   npm run example -- python|go|java [--secure]     --secure: with TLS and authentication
 *   npm run verify -- languages [NAME...]            both without and with --secure; by default, all languages
 */
import { parseArgs } from 'node:util';
import { languages } from './languages.js';
import { runScenario } from './scenario.js';

const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupted.abort());

try {
  const { values, positionals } = parseArgs({
    options: { secure: { type: 'boolean', default: false }, both: { type: 'boolean', default: false } },
    allowPositionals: true,
  });
  const unknown = positionals.find((name) => !Object.hasOwn(languages, name));
  if (unknown !== undefined) throw new Error(`unknown language "${unknown}"; use ${Object.keys(languages).join(', ')}`);
  for (const [name, language] of Object.entries(languages)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    for (const secure of values.both ? [false, true] : [values.secure === true]) {
      console.log(`examples/${name}${secure ? ', with TLS and authentication' : ''}`);
      await runScenario(language, {
        secure,
        signal: interrupted.signal,
        report: (line) => console.log(`  ok  ${line}`),
      });
    }
  }
} catch (error) {
  if (!interrupted.signal.aborted) console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
