import { Page } from '../../../docs/page.js';
import { here, type Place, quorate, type Recipe, waitCommand } from '../recipe.js';

/** Does what the unit tells systemd to do. */
function systemdRecipe(): Recipe {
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

function nginxRecipe(): Recipe {
  const [command = ''] = new Page('docs/guides/systemd.md').blocks('sh', 'nginx and other stop signals');
  const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path tmp;`);
  return {
    name: 'nginx',
    suffix: '/nginx.conf',
    notApplicable: { crashes: 'No request makes nginx exit. Its bad value fails the health check.' },
    content: (message) => `
      pid nginx.pid;
      error_log stderr;
      events {}
      http {
        access_log off;
        ${temporaryPaths.join(' ')}
        server {
          include ../listen.conf;
          location / { return 200 "${message} from $pid"; }
          location /health { return ${message === 'error' ? 500 : 200}; }
          location /do/slow { limit_rate 100; return 200 ${'x'.repeat(1_100)}; }
        }
      }`,
    start: ({ service, port }) =>
      command
        .replaceAll('prod/web', service)
        .replace('8080', String(port))
        .replace(/^quorate/, `echo 'listen 127.0.0.1:${port};' > listen.conf; exec ${quorate}`),
    wait: waitCommand,
  };
}

export function runRecipes(): Recipe[] {
  return [systemdRecipe(), { ...systemdRecipe(), name: 'quorate run, process 1', isProcess1: true }, nginxRecipe()];
}
