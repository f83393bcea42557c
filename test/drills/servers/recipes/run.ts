import { Page } from '../../../docs/page.js';
import { here, type Place, quorate, type Recipe } from '../recipe.js';

/** Does what the unit tells systemd to do. */
export function systemdRecipe(): Recipe {
  const [unit = ''] = new Page('docs/guides/systemd.md').blocks('ini');
  const setting = (name: string) => new RegExp(`^${name}=-?(.*)$`, 'm').exec(unit)?.[1] ?? '';
  const command = (name: string, { service, id, port }: Place) =>
    setting(name)
      .replace(/^quorate/, `exec ${quorate}`)
      .replaceAll('prod/web', service)
      .replace('%H', id)
      .replace('8080', String(port))
      .replace('/usr/local/bin/web', `'${process.execPath}' '${here('faults/web.cjs')}'`);
  return {
    name: 'systemd',
    suffix: '/settings.json',
    notApplicable: { errors: 'A program without a library needs a metric condition, which the release drill covers.' },
    stop: { signal: 'SIGTERM', isForAll: setting('KillMode') !== 'mixed' },
    start: (place) => command('ExecStart', place),
    wait: (place) => command('ExecStartPost', place),
  };
}
