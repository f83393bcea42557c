/** Programs that use Quorate's client, of this version or a released one. */
import { endpoints, hold, holdDocument, holdPorts, type ModeMessage, runOneOf, settings } from './settings.js';

const { connect }: typeof import('quorate') = await (settings.library ? import(settings.library) : import('quorate'));
const { user, password, service } = settings;
const { config, registry } = connect({ endpoints, user, password });

await runOneOf({
  config() {
    const view = config.view({ namespace: 'default' });
    view.onChange(() => holdDocument(view.current.get('app/application.properties')?.text()));
  },
  instances() {
    const view = registry.view('default', 'web');
    view.onChange(() => holdPorts([...view.current.values()].map(({ port }) => port)));
  },
  async registration() {
    const instance = { namespace: 'default', service, id: 'a', address: '127.0.0.1', port: 1 };
    const registration = await registry.register(instance, { shared: false });
    process.on('message', ({ mode }: ModeMessage) =>
      registration.update({ port: Number(mode) }).then(() => hold(mode)),
    );
    hold('1');
  },
});
