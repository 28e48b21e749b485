// The declarations of the library are its reference, so each function needs a comment and types that users can name.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { API, NodeBuilderFlags, SignatureKind, SymbolFlags, type Type } from 'typescript/sync'

// Test inputs: .
const root = join(import.meta.dirname, '..')
const builtInTypes = /^(Pick|Omit|Partial|Readonly|Record|AsyncIterable|AsyncGenerator|ArrayBufferLike)$/

test('each function of the library has a doc comment, and the types in its signature are exported', t => {
  const api = new API({ cwd: root })
  t.after(() => api.close())
  const openProjects = [join(root, 'deploy', 'tsconfig.json')]
  const { program, checker } = api.createSnapshot({ openProjects }).getProjects()[0]!
  const entry = program.getSourceFile(join(root, 'client', 'inxt.ts'))!
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(entry)!)
  const names = new Set(exported.map(({ name }) => name))
  const style = NodeBuilderFlags.NoTruncation | NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope
  const namesIn = (type: Type) => checker.typeToString(type, undefined, style).match(/\b[A-Z]\w+/g) ?? []
  const functions = exported
    .map(symbol => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
    .filter(({ flags }) => flags & (SymbolFlags.Function | SymbolFlags.Variable))
  assert(functions.length > 100)
  const problems = functions.flatMap(symbol => {
    const type = checker.getTypeOfSymbol(symbol)!
    if (type.getSymbol()!.getDocumentationComment(checker).trim() === '') return `${symbol.name}: no comment`
    const signature = checker.getSignaturesOfType(type, SignatureKind.Call)[0]!
    const parameters = signature.getParameters().map(one => checker.getTypeOfSymbol(one)!)
    return [...parameters, checker.getReturnTypeOfSignature(signature)!]
      .flatMap(namesIn)
      .filter(name => !names.has(name) && !(name in globalThis) && !builtInTypes.test(name))
      .map(name => `${symbol.name}: ${name} is not exported`)
  })
  assert.deepEqual(problems, [])
})
