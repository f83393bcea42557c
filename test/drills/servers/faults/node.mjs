import { ServicePicker } from 'quorate';

/** Returns a function that serves a route. */
export function routes(quorate, greeting) {
  const services = new ServicePicker(quorate.registry);
  return async (route = '') => {
    if (route === 'do/crash') process.exit(1);
    if (route === 'do/error') throw new Error('bad value');
    if (route === 'do/slow') await new Promise((resolve) => setTimeout(resolve, 12_000));
    if (route.startsWith('call/')) return (await services.fetch(route.slice(5), '/')).text();
    return greeting();
  };
}

/** Applies Nest's decorators by hand, which saves compiling them. */
export async function nestModule(serve) {
  const [{ Controller, Module }, { GrpcMethod }] = [
    await import('@nestjs/common'),
    await import('@nestjs/microservices'),
  ];
  class Greeter {
    async greet({ text }) {
      return { text: await serve(text) };
    }
  }
  class AppModule {}
  GrpcMethod('Greeter', 'Greet')(
    Greeter.prototype,
    'greet',
    Object.getOwnPropertyDescriptor(Greeter.prototype, 'greet'),
  );
  Controller()(Greeter);
  Module({ controllers: [Greeter] })(AppModule);
  return AppModule;
}
