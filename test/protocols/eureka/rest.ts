/** A client for Eureka's REST API, on Quorate or a real server. */
import type { InstanceInfo } from '../../../src/protocols/eureka/instance-info.js';

export interface Applications {
  readonly versions__delta: string;
  readonly apps__hashcode: string;
  readonly application: readonly { readonly name: string; readonly instance: readonly InstanceInfo[] }[];
}

export function instance(app: string, instanceId: string, more: object = {}) {
  return {
    instanceId,
    app,
    hostName: 'localhost',
    ipAddr: '127.0.0.1',
    vipAddress: app.toLowerCase(),
    port: { $: 8080, '@enabled': true },
    dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' as const },
    lastDirtyTimestamp: 1_000,
    ...more,
  };
}

export class Rest {
  /** @param url ends with a slash */
  constructor(
    readonly url: string,
    private readonly headers: Readonly<Record<string, string>> = {},
  ) {}

  with(headers: Readonly<Record<string, string>>): Rest {
    return new Rest(this.url, { ...this.headers, ...headers });
  }

  /** @param route `METHOD path` */
  async request(route: string, content?: object | string) {
    const [method, path] = route.split(' ');
    const headers = { accept: 'application/json', 'content-type': 'application/json', ...this.headers };
    const body = typeof content === 'string' || content instanceof Buffer ? content : JSON.stringify(content);
    const response = await fetch(this.url + path, { method, headers, body });
    return { status: response.status, headers: response.headers, text: await response.text() };
  }

  async status(route: string, content?: object | string): Promise<number> {
    return (await this.request(route, content)).status;
  }

  /** @throws if the response is not a success */
  async must(route: string, content?: object | string): Promise<string> {
    const { status, text } = await this.request(route, content);
    if (status >= 300) throw new Error(`${route}: ${status} ${text}`);
    return text;
  }

  async register(app: string, id: string, more?: object): Promise<void> {
    await this.must(`POST apps/${encodeURIComponent(app)}`, { instance: instance(app, id, more) });
  }

  async instance(path: string): Promise<InstanceInfo> {
    return JSON.parse(await this.must(`GET ${path}`)).instance;
  }

  async applications(path = 'apps/'): Promise<Applications> {
    return JSON.parse(await this.must(`GET ${path}`)).applications;
  }

  async instances(path?: string): Promise<InstanceInfo[]> {
    return (await this.applications(path)).application.flatMap((app) => app.instance);
  }

  async listed(path?: string): Promise<string[]> {
    return (await this.instances(path)).map(({ app, instanceId, status }) => `${app}/${instanceId} ${status}`).sort();
  }
}
