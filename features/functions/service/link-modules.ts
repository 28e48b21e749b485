// The modules that give a program its service bindings, Hyperdrive and TLS, as source text.
//
// workerd cannot use TLS through a proxy, so the edge does it (io/tcp-tunnels.ts). These modules replace `startTls`,
// and the two functions that connect with TLS at once.

import { depthField } from '../../../edge/sites/link-options.ts'
import type { Program } from '../../../services/function-files/load-program.ts'
import { withoutTls } from './hyperdrive.ts'
import { workersModuleName } from './io/background-work.ts'

/** A connection to a host below this one continues the connection that has asked for TLS with that label. */
export const tlsHost = 'tls.invalid'
export const tlsIdLength = 12
const socketsModule = 'inxt-sockets.js'
const builtInSockets = 'cloudflare:sockets'
const signsOfTls = [builtInSockets, 'tls"', "tls'"]
/** An import up to its opening quote, with its list of names. Bundlers keep comments such as `@vite-ignore`. */
const importStart = /(?:(\{[^{}]*\}\s*)?\bfrom\s*|\bimport ?\(\s*(?:\/\*[^*]*\*\/\s*)*)["'`]$/
const importBytesMax = 200

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)

/** Returns the modules that come before `entry`, the first one first. Most programs need none. */
export function linkModules({ options, modules }: Program, entry: string, tlsMarker: string) {
  const { services = {}, hyperdrive = [] } = options
  const usesTls = [...modules.values()].some(bytes => signsOfTls.some(sign => asBuffer(bytes).includes(sign)))
  const names = Object.keys(services)
  if (!usesTls && names.length + hyperdrive.length === 0) return new Map<string, string>()
  return new Map([
    ['inxt-links.js', outerModule(entry, usesTls, names.length > 0)],
    ['inxt-env.js', envModule(names, hyperdrive)],
    [socketsModule, sockets(tlsMarker)],
  ])
}

/** The name of a built-in module cannot be taken over, so its imports are changed. */
export function withOwnModules(path: string, code: Uint8Array): Uint8Array {
  if (!/\.m?[jt]s$/.test(path)) return code
  const top = '../'.repeat(path.split('/').length - 1) || './'
  const withSockets = replaceImports(code, builtInSockets, 'connect', top + socketsModule)
  return replaceImports(withSockets, 'cloudflare:workers', 'waitUntil', top + workersModuleName)
}

/** Leaves imports whose list lacks `name`, because the text may be a code example that the site shows. */
function replaceImports(code: Uint8Array, builtIn: string, name: string, own: string): Uint8Array {
  const parts: Uint8Array[] = []
  const bytes = asBuffer(code)
  let copied = 0
  let end = 0
  // Only the surroundings are decoded, because a module has up to 10 MB.
  for (let at = bytes.indexOf(builtIn); at >= 0; at = bytes.indexOf(builtIn, end)) {
    const before = bytes.toString('latin1', Math.max(end, at - importBytesMax), at)
    end = at + builtIn.length
    const match = importStart.exec(before)
    if (match === null || bytes[end] !== bytes[at - 1] || match[1]?.includes(name) === false) continue
    parts.push(bytes.subarray(copied, at), Buffer.from(own))
    copied = end
  }
  return copied === 0 ? code : Buffer.concat([...parts, bytes.subarray(copied)])
}

function outerModule(entry: string, usesTls: boolean, hasServices: boolean): string {
  return `import { withEnv } from 'cloudflare:workers'
import { depthKey } from './inxt-env.js'
import { prepareTls } from './${socketsModule}'
import entry from './${entry}'
export * from './${entry}'
export default {
  fetch(request, env, ctx) {
    ${usesTls ? 'prepareTls()' : ''}
    const depth = ${hasServices ? `request.headers.get('${depthField}')` : null}
    if (depth === null) return entry.fetch(request, env, ctx)
    return withEnv({ ...env, [depthKey]: depth }, () => entry.fetch(request, env, ctx))
  },
}
`
}

function envModule(services: readonly string[], hyperdrive: readonly string[]): string {
  return `import { env } from 'cloudflare:workers'
import { connect } from './${socketsModule}'
export const depthKey = '${depthField}'
for (const name of ${JSON.stringify(services)}) {
  const service = env[name]
  const fetch = async (input, init) => {
    const request = new Request(input, init)
    request.headers.set(depthKey, env[depthKey] ?? '0')
    return service.fetch(request)
  }
  const refused = method => async () => {
    throw new Error(name + '.' + method + '() is RPC, which service bindings do not have here: use fetch()')
  }
  const isPlain = (target, key) => key in target || typeof key !== 'string' || key === 'then' || key === 'toJSON'
  env[name] = new Proxy({ fetch }, { get: (target, key) => (isPlain(target, key) ? target[key] : refused(key)) })
}
for (const name of ${JSON.stringify(hyperdrive)}) {
  const secret = env[name]
  const url = () => {
    if (/^(postgres|postgresql|mysql):[/]{2}[^/]/.test(secret) && URL.canParse(secret)) return new URL(secret)
    const what = 'a URL such as postgres://user:password@host/database'
    throw new Error('Hyperdrive needs the secret ' + name + ', ' + what + ': inxt secret set ' + name)
  }
  env[name] = {
    get connectionString() {
      const secure = url()
      if (secure.protocol === 'mysql:' || /[?&]sslmode=(require|verify)/.test(secret)) return secret
      if (${withoutTls}.test(secret)) return secret
      secure.searchParams.set('sslmode', 'require')
      return secure.href
    },
    get host() { return url().hostname },
    get port() { return Number(url().port) || (url().protocol === 'mysql:' ? 3306 : 5432) },
    get user() { return decodeURIComponent(url().username) },
    get password() { return decodeURIComponent(url().password) },
    get database() { return decodeURIComponent(url().pathname.slice(1)) },
    connect() { return connect({ hostname: this.host, port: this.port }, { secureTransport: 'starttls' }) },
  }
}
`
}

function sockets(tlsMarker: string): string {
  return `import { connect as open } from '${builtInSockets}'
let lastId = 0
function startTls(options) {
  if (this.secureTransport !== 'starttls' || this.upgraded)
    throw new TypeError('startTls() works once, on a socket whose secureTransport is "starttls"')
  const id = String(++lastId).padStart(${tlsIdLength}, '0')
  const writer = this.writable.getWriter()
  const request = ${JSON.stringify(tlsMarker)} + id + (options?.expectedServerHostname ?? '')
  Object.defineProperty(this, 'upgraded', { value: true })
  const sent = writer.write(new TextEncoder().encode(request))
  writer.releaseLock()
  // If this fails, the new socket reports it.
  sent.then(() => this.close()).catch(() => {})
  return open(id + '.${tlsHost}:1')
}
export function connect(address, options) {
  prepareTls()
  if (options?.secureTransport !== 'on') return open(address, options)
  const plain = open(address, { ...options, secureTransport: 'starttls' })
  const secure = plain.startTls()
  plain.closed.catch(() => {})
  plain.opened.catch(() => secure.close().catch(() => {}))
  return secure
}
let isPrepared = false
// The class of sockets has no name, and only a request may create one.
export function prepareTls() {
  if (isPrepared) return
  const socket = open('${tlsHost}:1')
  isPrepared = true
  Object.getPrototypeOf(socket).startTls = startTls
  socket.closed.catch(() => {})
  socket.close().catch(() => {})
}
const [net, tls] = ['node:net', 'node:tls'].map(name => globalThis.process?.getBuiltinModule?.(name))
const connectTls = tls?.connect
if (net && connectTls)
  tls.connect = (...all) => {
    const options = { ...all.find(one => typeof one === 'object') }
    if (options.socket) return connectTls(...all)
    const port = typeof all[0] === 'object' ? options.port : all[0]
    const host = typeof all[1] === 'string' ? all[1] : options.host
    const socket = net.connect({ host, port })
    return connectTls({ ...options, host, port, socket }, ...all.filter(one => typeof one === 'function'))
  }
`
}
