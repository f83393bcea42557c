// Prints as JSON what the installed package offers at run time: exports, and error reasons with their gRPC codes.
import { readFileSync } from 'node:fs';
import * as library from 'quorate';
import * as grpc from 'quorate/grpc';

// No entry point exports the list of reasons, so it comes from the declarations.
const declared = readFileSync(new URL('../base/errors.d.ts', import.meta.resolve('quorate')), 'utf8');
const names = /^export declare const reasons: \{$(.*?)^\};/ms.exec(declared)[1].match(/(?<=^ {4}readonly )\w+/gm);
const reasons = Object.fromEntries(names.map((name) => [name, new library.QuorateError(name, '').code]));
const typesOf = (module) => Object.fromEntries(Object.entries(module).map(([name, value]) => [name, typeof value]));
console.log(JSON.stringify({ quorate: typesOf(library), 'quorate/grpc': typesOf(grpc), Code: library.Code, reasons }));
