import type { Calls } from '../../server/call/calls.js';
import type { HttpServer } from '../../server/http/http-server.js';
import type { ApolloSettings } from './context.js';

/** Loads the Apollo API on its first request. */
export function lazyApollo(http: HttpServer, calls: Calls, settings: ApolloSettings): void {
  http.routeLazily('/apollo/', async () => {
    const { serveApollo } = await import('./apollo.js');
    serveApollo(http, calls, settings);
  });
}
