/**
 * Preloaded into a member (node --import fence.mjs?PORT,PORT,…). Blocks every host name lookup, and every connection or
 * datagram except to these ports on 127.0.0.1. Each blocked attempt is printed, which fails the run.
 */
import dgram from 'node:dgram';
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { isIP, Socket } from 'node:net';

const ports = new Set(new URL(import.meta.url).search.slice(1).split(',').map(Number));

function isAllowed(host, port) {
  return host === '127.0.0.1' && ports.has(Number(port));
}

function block(what) {
  const error = new Error(`the fuzzer's fence blocked ${what}`);
  process.stderr.write(`${error.message}\n`);
  return error;
}

const { connect } = Socket.prototype;
Socket.prototype.connect = function fenced(...args) {
  // net.connect() passes its arguments on as one list.
  const [first, second] = Array.isArray(args[0]) ? args[0] : args;
  const { host, port, path } = typeof first === 'object' ? first : { port: first, host: second };
  if (!path && isAllowed(host, port)) return connect.apply(this, args);
  const error = block(`a connection to ${path || `${host}:${port}`}`);
  // Makes the socket buffer writes, as during a real connection attempt.
  this.connecting = true;
  process.nextTick(() => this.destroy(error));
  return this;
};

for (const method of ['send', 'connect']) {
  const original = dgram.Socket.prototype[method];
  dgram.Socket.prototype[method] = function fenced(...args) {
    const at = args.findLastIndex((arg) => typeof arg === 'number');
    // Without a port, send() uses the address that connect() has already checked.
    if (at < 0 || isAllowed(args[at + 1], args[at])) return original.apply(this, args);
    block(`a datagram to ${args[at + 1]}:${args[at]}`);
  };
}

for (const owner of [dns, dns.promises, dns.Resolver.prototype, dns.promises.Resolver.prototype]) {
  for (const method of Object.getOwnPropertyNames(owner).filter((name) => /^(?:lookup|resolve|reverse)/.test(name))) {
    const original = owner[method];
    owner[method] = function fenced(name, ...rest) {
      // Servers look up the address that they listen on, which asks no resolver.
      if (method === 'lookup' && isIP(name) !== 0) return original.call(this, name, ...rest);
      const error = block(`a lookup of ${name}`);
      const callback = rest.at(-1);
      return typeof callback === 'function' ? process.nextTick(callback, error) : Promise.reject(error);
    };
  }
}
syncBuiltinESMExports();
