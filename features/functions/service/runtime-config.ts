// The configuration of workerd for the functions of one site, as Cap'n Proto text (workerd.capnp in its package).
//
// Everything outside the process is behind a socket to the edge. A header that workerd sets, and that replaces
// one of the same name from the function, says which binding a request belongs to.

import { utf8 } from '../../../base/bytes.ts'
import type { Program } from '../../../services/function-files/load-program.ts'
import { entryModule } from './entry-module.ts'
import {
  backgroundModule,
  backgroundModuleName,
  workersModule,
  workersModuleName,
} from './io/background-work.ts'
import { namesModule, namesModuleName, withNamesFlag } from './io/request-names.ts'
import { linkModules, withOwnModules } from './link-modules.ts'
import { bindingField, routeField } from './runtime-fields.ts'

export interface RuntimeOptions {
  /** The addresses have the form of workerd, such as `unix:/run/edge` and `127.0.0.1:0`. */
  readonly edgeAddress: string
  readonly assetsAddress: string
  readonly siteAddress: string
  /** Secret prefix of each binding's name, so that other programs cannot use the edge's address. */
  readonly token: string
  /** See io/tcp-tunnels.ts. */
  readonly tlsMarker: string
  readonly heapMb: number
  /** Default for sites that set no date. */
  readonly compatibilityDate: string
}

/** V8 would derive it from the heap limit, which is far above the usual use. */
const semiSpaceMb = 4
const ownBindings = ['(name = "KV", kvNamespace = "kv")', '(name = "ASSETS", service = "assets")']

export const databaseBinding = (name: string): `d1:${string}` => `d1:${name}`

/** Returns the binding of a name in `kv` of the options. */
export const keysBinding = (name: string): `kv:${string}` => `kv:${name}`

export const linkBinding = (name: string): `link:${string}` => `link:${name}`

export interface RuntimeInput {
  /** Contains secrets, so an edge never writes it to a disk. It belongs beside the folder `code`. */
  readonly config: Uint8Array
  /** Holds the files of that folder, by name. */
  readonly code: ReadonlyMap<string, Uint8Array>
}

export function runtimeInput(program: Program, options: RuntimeOptions): RuntimeInput {
  const files = new Map<string, Uint8Array>()
  const modules: string[] = []
  const add = (name: string, bytes: Uint8Array): void => {
    const file = `module-${modules.length}`
    files.set(file, bytes)
    modules.push(`(name = ${quoted(name)}, ${kindOf(name)} = embed ${quoted(`code/${file}`)})`)
  }
  // workerd runs the first module.
  for (const [name, text] of linkModules(program, 'inxt-entry.js', options.tlsMarker)) add(name, utf8(text))
  add('inxt-entry.js', utf8(entryModule(program)))
  add(namesModuleName, utf8(namesModule))
  add(backgroundModuleName, utf8(backgroundModule))
  add(workersModuleName, utf8(workersModule))
  for (const [path, bytes] of program.modules) add(path, withOwnModules(path, bytes))
  return { config: utf8(configText(program, modules, options)), code: files }
}

function configText({ options: site }: Program, modules: readonly string[], options: RuntimeOptions): string {
  const { edgeAddress, siteAddress, token, heapMb } = options
  const values = Object.entries(site.env).map(([name, value]) =>
    typeof value === 'string'
      ? `(name = ${quoted(name)}, text = ${quoted(value)})`
      : `(name = ${quoted(name)}, json = ${quoted(JSON.stringify(value))})`,
  )
  const keys = site.kv.map(name => `(name = ${quoted(name)}, kvNamespace = ${quoted(keysBinding(name))})`)
  const links = [
    ...Object.keys(site.buckets ?? {}).map(name => ({ name, kind: 'r2Bucket', style: 'host' })),
    ...Object.keys(site.services ?? {}).map(name => ({ name, kind: 'service', style: 'proxy' })),
  ]
  keys.push(
    ...links.map(({ name, kind }) => `(name = ${quoted(name)}, ${kind} = ${quoted(linkBinding(name))})`),
  )
  const binding = (name: string, style: string, address = edgeAddress): string => {
    const header = `injectRequestHeaders = [(name = "${bindingField}", value = "${token}${name}")]`
    const server = `address = "${address}", http = (style = ${style}, ${header})`
    return `(name = "${name}", external = (${server}))`
  }
  const databases = Object.keys(site.databases ?? {})
  const wrapped = databases.map(name => {
    const fetcher = `innerBindings = [(name = "fetcher", service = "${databaseBinding(name)}")]`
    return `(name = "${name}", wrapped = (moduleName = "cloudflare-internal:d1-api", ${fetcher}))`
  })
  return `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "site", worker = (
      modules = [${modules.join(', ')}],
      compatibilityDate = ${quoted(site.compatibilityDate ?? options.compatibilityDate)},
      compatibilityFlags = [${withNamesFlag(site.compatibilityFlags).map(quoted).join(', ')}],
      bindings = [${[...ownBindings, ...keys, ...wrapped, ...values].join(', ')}],
      globalOutbound = "internet",
      cacheApiOutbound = "cache",
    )),
    ${['kv', ...site.kv.map(keysBinding)].map(name => `${binding(name, 'host')},`).join('\n    ')}
    ${links.map(({ name, style }) => `${binding(linkBinding(name), style)},`).join('\n    ')}
    ${binding('assets', 'host', options.assetsAddress)},
    ${binding('cache', 'proxy')},
    ${databases.map(name => `${binding(databaseBinding(name), 'host')},`).join('\n    ')}
    ${binding('internet', 'proxy')},
  ],
  sockets = [(
    name = "http",
    address = "${siteAddress}",
    http = (forwardedProtoHeader = "X-Forwarded-Proto", cfBlobHeader = "${routeField}"),
    service = "site",
  )],
  v8Flags = ["--max-old-space-size=${heapMb}", "--max-semi-space-size=${semiSpaceMb}"],
  logging = (structuredLogging = true),
);
`
}

const kinds: readonly (readonly [ending: RegExp, kind: string])[] = [
  [/\.m?[jt]s$/, 'esModule'],
  [/\.cjs$/, 'commonJsModule'],
  [/\.json$/, 'json'],
  [/\.wasm$/, 'wasm'],
  [/\.(txt|html|css|md|svg|xml|sql)$/, 'text'],
]

function kindOf(name: string): string {
  return kinds.find(([ending]) => ending.test(name))?.[1] ?? 'data'
}

/** Cap'n Proto has the escapes of C, and none for characters beyond one byte. */
function quoted(text: string): string {
  const bytes = [...utf8(text)].map(byte => {
    const isPlain = byte >= 0x20 && byte < 0x7f && byte !== 0x22 && byte !== 0x5c
    return isPlain ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`
  })
  return `"${bytes.join('')}"`
}
