/** Serves Apollo's client protocol under /apollo/NAMESPACE (docs/compatibility/apollo.md). */
import { QuorateError } from '../../base/errors.js';
import type { Calls } from '../../server/call/calls.js';
import { DocumentWaiters } from '../../server/config/polling/document-waiters.js';
import { HttpCall } from '../../server/http/http-call.js';
import type { HttpServer } from '../../server/http/http-server.js';
import type { ApolloSettings, Context } from './context.js';
import { Directory } from './directory.js';
import { Downloads } from './downloads.js';
import { Contents } from './formats.js';
import { ClientLabels } from './labels.js';
import { onNotifications } from './notifications.js';
import { onConfig, onConfigFile, onServices } from './reads.js';
import { ApolloRequest, dialect } from './request.js';

type Handler = (request: ApolloRequest, context: Context) => void;

/** Apollo calls a document a namespace. Here `{namespace}` is Quorate's, and `{name}` is Apollo's. */
const root = '/apollo/{namespace}';
const document = '{app}/{cluster}/{name}';

const endpoints: readonly (readonly [path: string, handler: Handler])[] = [
  [`${root}/configs/${document}`, onConfig],
  [`${root}/configfiles/${document}`, (request, context) => onConfigFile('properties', request, context)],
  [`${root}/configfiles/json/${document}`, (request, context) => onConfigFile('json', request, context)],
  [`${root}/configfiles/raw/${document}`, (request, context) => onConfigFile('raw', request, context)],
  [`${root}/notifications/v2`, onNotifications],
];

export function serveApollo(http: HttpServer, calls: Calls, settings: ApolloSettings): void {
  const { replica } = calls;
  const waiters = new DocumentWaiters(replica);
  const context: Context = {
    directory: new Directory(replica, settings.publicNamespaces),
    contents: new Contents(calls.keyring, calls.longWork),
    labels: new ClientLabels(waiters),
    downloads: new Downloads(),
    waiters,
  };
  const route = (path: string, serve: (call: HttpCall) => void): void =>
    http.route('GET', path, (request, response, values) =>
      serve(new HttpCall(calls, request, response, path, values, dialect)),
    );
  // Java's client appends its path to `apollo.meta` even if that ends with a slash.
  for (const meta of [root, `${root}/`]) route(`${meta}/services/config`, (call) => call.serve(() => onServices(call)));
  for (const [path, handler] of endpoints)
    route(path, (call) => {
      const request = new ApolloRequest(call);
      call.serve(() => {
        if (http.originCheck.isLinkedFromElsewhere(call.request))
          throw new QuorateError('PERMISSION_DENIED', 'a cross-site link cannot act as an Apollo client');
        request.authorize();
        handler(request, context);
      });
    });
}
