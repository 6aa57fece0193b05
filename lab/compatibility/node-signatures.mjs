// usage: node-signatures.mjs OLD.ts NEW.ts
// Prints what a program could use of the first module and not of the second, and then the number of compared types.
// Assignability alone would miss a removed option and a narrowed argument of a method.
import { createRequire } from 'node:module';

const ts = createRequire(import.meta.url)('../../clients/node/node_modules/typescript');
const files = process.argv.slice(2);
const program = ts.createProgram(files, {
  strict: true,
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.Node16,
  types: [],
});
const checker = program.getTypeChecker();
const seen = new Set();

const isOptional = symbol => Boolean(symbol.flags & ts.SymbolFlags.Optional);
const isOwn = symbol => symbol?.declarations?.some(each => !program.isSourceFileDefaultLibrary(each.getSourceFile()));
const variants = type => (type.isUnion() ? type.types : [type]);

/** `isInput` says whether the program supplies the value. Then its type may only grow, and otherwise only shrink. */
function* breaks(path, old, now, isInput, open = []) {
  if (old === now || open.includes(old) || (old.isTypeParameter() && now.isTypeParameter())) return;
  seen.add(old);
  const within = (step, a, b, input = isInput) => [
    ...breaks(path + step, a, b, input, old.isUnion() || now.isUnion() ? open : [...open, old]),
  ];
  const changed = () => `${path} was ${checker.typeToString(old)}, and is ${checker.typeToString(now)}`;
  const [given, taken] = isInput ? [old, now] : [now, old];
  if (old.isUnion() || now.isUnion()) {
    for (const one of variants(given)) {
      const results = variants(taken).map(other => (isInput ? within('', one, other) : within('', other, one)));
      if (results.every(found => found.length)) yield* isOwn(one.symbol) ? results.at(-1) : [changed()];
    }
  } else if (isOwn(old.symbol) && isOwn(now.symbol)) {
    yield* ofMembers(path, old, now, isInput, within);
    yield* ofCalls(path, old, now, isInput, within);
  } else if (old.target && old.target === now.target) {
    const [before, after] = [old, now].map(checker.getTypeArguments);
    yield* before.flatMap((each, index) => within('', each, after[index]));
  } else if (!checker.isTypeAssignableTo(given, taken)) {
    yield changed();
  }
}

function* ofMembers(path, old, now, isInput, within) {
  const [before, after] = [old, now].map(type => new Map(type.getProperties().map(each => [each.name, each])));
  for (const [name, member] of before) {
    if (!after.has(name)) yield `${path}.${name} is gone`;
    else if (isOwn(member))
      yield* within(`.${name}`, checker.getTypeOfSymbol(member), checker.getTypeOfSymbol(after.get(name)));
  }
  for (const [name, member] of after)
    if (isInput && !before.has(name) && !isOptional(member)) yield `${path}.${name} is required`;
}

function* ofCalls(path, old, now, isInput, within) {
  const [before, after] = [old, now].map(type => [...type.getCallSignatures(), ...type.getConstructSignatures()]);
  for (const [index, call] of before.entries()) {
    const other = after[index];
    if (
      !other ||
      other.parameters.length < call.parameters.length ||
      (!isInput && other.minArgumentCount > call.minArgumentCount)
    ) {
      yield `${path} takes other arguments`;
      continue;
    }
    for (const [at, { name }] of call.parameters.entries()) {
      yield* within(`(${name})`, call.getTypeParameterAtPosition(at), other.getTypeParameterAtPosition(at), !isInput);
    }
    yield* within('()', call.getReturnType(), other.getReturnType());
  }
}

const modules = files.map(file => checker.getSymbolAtLocation(program.getSourceFile(file)));
const [oldNames, newNames] = modules.map(module => checker.getExportsOfModule(module).map(each => each.name));
const gone = oldNames.filter(name => !newNames.includes(name)).map(name => `claviger.${name} is gone`);
for (const line of new Set([...gone, ...breaks('claviger', ...modules.map(checker.getTypeOfSymbol), false)]))
  console.log(line);
console.log(String(seen.size));
