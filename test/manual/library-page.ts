// Generates docs/reference/library.md from the exports of client/inxt.ts, as the compiler sees them. A comment
// `// ## Title` in that file, or in the library.ts of a feature, begins a section.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  API,
  type Checker,
  type Symbol as Declared,
  NodeBuilderFlags,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync'

const root = join(import.meta.dirname, '..', '..')
const entry = join(root, 'client', 'inxt.ts')
/** Longer types are those of the HTTP API, which has a page of its own. */
const typeLengthMax = 140
/** The sections of features that follow a section of the core. Any other one comes at the end. */
const featuresAfter: Readonly<Record<string, readonly string[]>> = {
  Secrets: ['Applications', 'Services'],
  'Checks and notifications': ['Partners'],
  'Zone files': ['Sources on IPFS'],
  'Teams on open networks': ['Payments on open networks'],
  Wallets: ['Earnings and bills'],
}
const titlesIn = (file: string) => [...readFileSync(file, 'utf8').matchAll(/^\/\/ ## (.*)$/gm)]

export function libraryPage(): string {
  const api = new API({ cwd: root })
  try {
    const openProjects = [join(root, 'deploy', 'tsconfig.json')]
    const { program, checker } = api.createSnapshot({ openProjects }).getProjects()[0]!
    const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)!)!)
    return pageOf(new Reference(checker, exported), exported)
  } finally {
    api.close()
  }
}

function pageOf(reference: Reference, exported: readonly Declared[]): string {
  const nodeOf = (symbol: Declared) => symbol.declarations[0]!.resolve()!
  const titleOf = (symbol: Declared): string => {
    const node = nodeOf(symbol)
    return titlesIn(node.getSourceFile().fileName).findLast(({ index }) => index < node.end)![1]!
  }
  const order = titlesIn(entry).flatMap(([, title]) => [title!, ...(featuresAfter[title!] ?? [])])
  const rankOf = (symbol: Declared): number => [...order, titleOf(symbol)].indexOf(titleOf(symbol))
  const sections = Map.groupBy(
    exported.toSorted((a, b) => rankOf(a) - rankOf(b) || nodeOf(a).end - nodeOf(b).end),
    titleOf,
  )
  const contents: string[] = []
  const parts: string[] = []
  for (const [title, symbols] of sections) {
    const functions = symbols.filter(symbol => reference.isFunction(symbol))
    const types = symbols.filter(symbol => !functions.includes(symbol))
    const anchor = title.toLowerCase().replaceAll(',', '').replaceAll(' ', '-')
    contents.push(`| [${title}](#${anchor}) | ${functions.map(({ name }) => `\`${name}\``).join(', ')} |`)
    parts.push(`## ${title}`, ...functions.map(one => reference.functionText(one)))
    parts.push(...types.map(one => reference.typeText(one)))
  }
  return `# Library reference

The package \`inxt\` exports these functions and types. The [guide](../publishing/library.md) shows how to use them.
"Faults" are the [error codes](errors.md) that a function throws. A field with \`?\` is optional. This page is generated
from \`client/inxt.ts\`.

| subject | functions |
|---|---|
${contents.join('\n')}

${parts.join('\n\n')}
`
}

class Reference {
  readonly #checker: Checker
  readonly #names: ReadonlySet<string>

  constructor(checker: Checker, exported: readonly Declared[]) {
    this.#checker = checker
    this.#names = new Set(exported.map(({ name }) => name))
  }

  isFunction(symbol: Declared): boolean {
    return (this.#target(symbol).flags & (SymbolFlags.Function | SymbolFlags.Variable)) !== 0
  }

  /** Fails unless the function has a comment, and the types in its signature are exported. */
  functionText(symbol: Declared): string {
    const checker = this.#checker
    const type = checker.getTypeOfSymbol(this.#target(symbol))!
    const signature = checker.getSignaturesOfType(type, SignatureKind.Call)[0]!
    const comment = this.#comment(type.getSymbol()!)
    assert(comment !== '', `${symbol.name} needs a doc comment`)
    const parameters = signature.getParameters().map(one => `${one.name}: ${this.#typeOf(one)}`)
    const result = this.#text(checker.getReturnTypeOfSignature(signature)!)
    const line = `${symbol.name}(${parameters.join(', ')}): ${result}`
    const named = [...new Set(line.match(/\b[A-Z]\w+/g))].filter(name => !(name in globalThis))
    const missing = named.filter(name => !this.#names.has(name) && !builtInTypes.test(name))
    assert.deepEqual(missing, [], `export the types of ${symbol.name} from client/inxt.ts`)
    const links = named.filter(name => this.#names.has(name)).map(linkTo)
    const see = links.length === 0 ? '' : ` See ${links.join(', ')}.`
    return `### ${symbol.name}\n\n\`${line}\`\n\n${comment}${see}`
  }

  typeText(symbol: Declared): string {
    const target = this.#target(symbol)
    const type = this.#checker.getDeclaredTypeOfSymbol(target)
    const bases = this.#exportedBases(type)
    const inherited = new Set(bases.flatMap(base => this.#fieldsOf(base).map(({ id }) => id)))
    const fields = this.#fieldsOf(type)
    const rows = fields
      .filter(({ id }) => !inherited.has(id))
      .map(field => {
        const name = field.name + (field.flags & SymbolFlags.Optional ? '?' : '')
        const cells = [`\`${name}\``, `\`${shortened(this.#typeOf(field))}\``, this.#comment(field)]
        return `| ${cells.map(cell => cell.replaceAll('|', '\\|')).join(' | ')} |`
      })
    const heritage = bases.map(base => linkTo(this.#text(base))).join(' and ')
    const intro = [this.#comment(target), heritage && `Has the fields of ${heritage}.`].filter(Boolean)
    return [
      `### ${symbol.name} (type)`,
      intro.join(' '),
      fields.length === 0 && `\`${shortened(this.#text(type, NodeBuilderFlags.InTypeAlias))}\``,
      rows.length > 0 && `| field | type | meaning |\n|---|---|---|\n${rows.join('\n')}`,
    ]
      .filter(Boolean)
      .join('\n\n')
  }

  #exportedBases(type: Type): Type[] {
    const direct = type.isIntersectionType() ? type.getTypes() : (type.getBaseTypes() ?? [])
    return direct.flatMap(base => (this.#names.has(this.#text(base)) ? [base] : this.#exportedBases(base)))
  }

  #fieldsOf(type: Type): readonly Declared[] {
    const hasFields =
      (type.isObjectType() || type.isIntersectionType()) && !this.#checker.isArrayLikeType(type)
    return hasFields ? this.#checker.getPropertiesOfType(type).filter(({ name }) => /^[a-z]/.test(name)) : []
  }

  #target(symbol: Declared): Declared {
    return symbol.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol
  }

  #comment(symbol: Declared): string {
    const text = symbol.getDocumentationComment(this.#checker).replaceAll(/\s+/g, ' ').trim()
    return text.replaceAll(/(?<=\w)\/\*/g, '/\\*')
  }

  #typeOf(symbol: Declared): string {
    const text = this.#text(this.#checker.getTypeOfSymbol(symbol)!)
    return symbol.flags & SymbolFlags.Optional ? text.replace(/ \| undefined$/, '') : text
  }

  #text(type: Type, flags = NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope): string {
    const style = NodeBuilderFlags.NoTruncation | NodeBuilderFlags.UseSingleQuotesForStringLiteralType
    return this.#checker
      .typeToString(type, undefined, style | flags)
      .replaceAll(/readonly |<ArrayBufferLike>/g, '')
      .replaceAll('; }', ' }')
  }
}

const builtInTypes = /^(Pick|Omit|Partial|Readonly|Record|AsyncIterable|AsyncGenerator)$/

const linkTo = (name: string): string => `[${name}](#${name.toLowerCase()}-type)`

function shortened(type: string): string {
  return type.length <= typeLengthMax ? type : `${type.slice(0, type.lastIndexOf(' ', typeLengthMax))} …`
}
