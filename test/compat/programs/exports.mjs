// Prints as JSON what the installed package offers at run time: exports, and error reasons with their gRPC codes.
import * as library from 'quorate';
import * as grpc from 'quorate/grpc';

const { reasons } = await import(new URL('../base/errors.js', import.meta.resolve('quorate')));
const typesOf = (module) => Object.fromEntries(Object.entries(module).map(([name, value]) => [name, typeof value]));
console.log(JSON.stringify({ quorate: typesOf(library), 'quorate/grpc': typesOf(grpc), Code: library.Code, reasons }));
