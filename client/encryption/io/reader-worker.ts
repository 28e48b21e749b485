// The service worker of an encrypted site: answers requests of its pages with decrypted files.
//
// `client/encryption/encrypt-site.ts` describes the files. The key stays in the cache storage of this origin, because
// browsers stop workers at any time. Without a key, the network answers with the page that requests one.

interface SiteIndex {
  /** Files by path. */
  readonly files: Readonly<Record<string, readonly [key: string, sizeBytes: number, mediaType: string]>>
}

interface WorkerScope {
  readonly clients: { claim(): Promise<void> }
  skipWaiting(): Promise<void>
  addEventListener(type: 'install' | 'activate', listener: (event: Waiting) => void): void
  addEventListener(type: 'fetch', listener: (event: FetchEvent) => void): void
  addEventListener(type: 'message', listener: (event: MessageEvent & Waiting) => void): void
}
interface Waiting {
  waitUntil(work: Promise<unknown>): void
}
interface FetchEvent {
  readonly request: Request
  respondWith(response: Promise<Response>): void
}

const scope = self as unknown as WorkerScope
const cacheName = 'inxt-key'
const keyUrl = '/inxt-key'
const indexUrl = '/inxt-index'
const chunkBytes = 262_144
const tagBytes = 16
let siteIndex: SiteIndex | undefined

scope.addEventListener('install', event => event.waitUntil(scope.skipWaiting()))
scope.addEventListener('activate', event => event.waitUntil(scope.clients.claim()))
scope.addEventListener('fetch', event => {
  const { request } = event
  if (request.method === 'GET' && new URL(request.url).origin === location.origin)
    event.respondWith(answer(request))
})

/** The page sends a key, or nothing to use the stored one, and receives whether it opens the site. */
scope.addEventListener('message', event => {
  const open = async (): Promise<void> => {
    const key = (event.data as Uint8Array<ArrayBuffer> | undefined) ?? (await storedKey())
    let result: 'open' | 'wrong key' | 'no key' | 'offline' = 'no key'
    try {
      if (key !== undefined) {
        siteIndex = await loadIndex(key)
        result = siteIndex === undefined ? 'wrong key' : 'open'
      }
      if (result === 'open') await (await caches.open(cacheName)).put(keyUrl, new Response(key))
    } catch {
      result = 'offline'
    }
    event.ports[0]?.postMessage(result)
  }
  event.waitUntil(open())
})

async function storedKey(): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const stored = await (await caches.open(cacheName)).match(keyUrl)
  return stored && new Uint8Array(await stored.arrayBuffer())
}

/** Returns undefined if the key does not fit. Rejects if the index cannot be fetched. */
async function loadIndex(secret: Uint8Array<ArrayBuffer>): Promise<SiteIndex | undefined> {
  const response = await fetch(indexUrl, { cache: 'no-cache' })
  if (!response.ok) throw new Error(`status ${response.status}`)
  const sealed = new Uint8Array(await response.arrayBuffer())
  const material = await crypto.subtle.importKey('raw', secret, 'HKDF', false, ['deriveKey'])
  const info = new TextEncoder().encode('inxt index 1')
  const derivation = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(0), info }
  const algorithm = { name: 'AES-GCM', length: 256 }
  const key = await crypto.subtle.deriveKey(derivation, material, algorithm, false, ['decrypt'])
  try {
    const cipher = { name: 'AES-GCM', iv: sealed.subarray(0, 12) }
    const text = await crypto.subtle.decrypt(cipher, key, sealed.subarray(12))
    return JSON.parse(new TextDecoder().decode(text)) as SiteIndex
  } catch {
    return undefined
  }
}

async function answer(request: Request): Promise<Response> {
  // A new version of the site takes effect at the next navigation.
  if (siteIndex === undefined || request.mode === 'navigate') {
    const secret = await storedKey()
    if (secret === undefined) return fetch(request)
    try {
      siteIndex = await loadIndex(secret)
    } catch (error) {
      if (siteIndex === undefined) throw error
    }
  }
  if (siteIndex === undefined) return fetch(request)
  const { files } = siteIndex
  const { origin, pathname, search } = new URL(request.url)
  const path = decoded(pathname.slice(1))
  const isFolder = path === '' || path.endsWith('/')
  const candidates = isFolder ? [`${path}index.html`] : [path, `${path}.html`]
  const name = candidates.find(name => Object.hasOwn(files, name))
  if (name !== undefined) return fileResponse(files[name]!, request.headers.get('range'))
  const other = isFolder ? `${path.slice(0, -1)}.html` : `${path}/index.html`
  if (Object.hasOwn(files, other))
    return Response.redirect(`${origin}${isFolder ? pathname.slice(0, -1) : `${pathname}/`}${search}`, 302)
  const missing = files['404.html']
  if (missing === undefined) return new Response('There is no such page.', { status: 404 })
  return new Response((await fileResponse(missing, null)).body, {
    status: 404,
    headers: { 'Content-Type': missing[2] },
  })
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

async function fileResponse(
  [encodedKey, sizeBytes, mediaType]: SiteIndex['files'][string],
  range: string | null,
): Promise<Response> {
  const secret = Uint8Array.from(atob(encodedKey), character => character.charCodeAt(0))
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', secret))
  const name = [...digest.subarray(0, 16)].map(byte => byte.toString(16).padStart(2, '0')).join('')
  const headers: Record<string, string> = { 'Content-Type': mediaType, 'Accept-Ranges': 'bytes' }
  const wanted = rangeOf(range, sizeBytes)
  const { start, end } = wanted ?? { start: 0, end: sizeBytes }
  const first = Math.floor(start / chunkBytes)
  const last = Math.max(first, Math.ceil(end / chunkBytes) - 1)
  const sealedBytes = chunkBytes + tagBytes
  const part = `bytes=${first * sealedBytes}-${(last + 1) * sealedBytes - 1}`
  const response = await fetch(`/inxt-files/${name.slice(0, 2)}/${name.slice(2)}`, {
    ...(wanted && { headers: { Range: part } }),
  })
  if (response.status !== (wanted ? 206 : 200) || response.body === null)
    return new Response('This file cannot be loaded.', { status: 502 })
  const key = await crypto.subtle.importKey('raw', secret, 'AES-GCM', false, ['decrypt'])
  const lastOfFile = Math.max(0, Math.ceil(sizeBytes / chunkBytes) - 1)
  const trim = { skip: start - first * chunkBytes, bytes: end - start }
  const body = response.body.pipeThrough(decryption(key, first, lastOfFile, trim))
  headers['Content-Length'] = `${end - start}`
  if (wanted) headers['Content-Range'] = `bytes ${start}-${end - 1}/${sizeBytes}`
  return new Response(body, { status: wanted ? 206 : 200, headers })
}

/** Returns undefined if the whole file is requested. */
function rangeOf(range: string | null, sizeBytes: number): { start: number; end: number } | undefined {
  const [, from = '', to = ''] = /^bytes=(\d*)-(\d*)$/.exec(range ?? '') ?? []
  if (from === '' && to === '') return undefined
  const start = from === '' ? Math.max(0, sizeBytes - Number(to)) : Number(from)
  const end = from === '' || to === '' ? sizeBytes : Math.min(sizeBytes, Number(to) + 1)
  return start < end ? { start, end } : undefined
}

/** Decrypts chunks from number `next` on. The last chunk of a file is marked, so that none can be cut off. */
function decryption(
  key: CryptoKey,
  next: number,
  lastOfFile: number,
  { skip, bytes }: { skip: number; bytes: number },
): TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>> {
  let buffer = new Uint8Array(0)
  const open = async (
    sealed: Uint8Array<ArrayBuffer>,
    to: TransformStreamDefaultController,
  ): Promise<void> => {
    const iv = new Uint8Array(12)
    new DataView(iv.buffer).setUint32(0, next)
    iv[11] = next === lastOfFile ? 1 : 0
    next++
    const plain = new Uint8Array(await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, key, sealed))
    const part = plain.subarray(skip, skip + bytes)
    skip = Math.max(0, skip - plain.length)
    bytes -= part.length
    if (part.length > 0) to.enqueue(part)
  }
  return new TransformStream({
    async transform(received, to) {
      const joined = new Uint8Array(buffer.length + received.length)
      joined.set(buffer)
      joined.set(received, buffer.length)
      let at = 0
      for (; joined.length - at >= chunkBytes + tagBytes; at += chunkBytes + tagBytes)
        await open(joined.subarray(at, at + chunkBytes + tagBytes), to)
      buffer = joined.slice(at)
    },
    async flush(to) {
      if (buffer.length > 0) await open(buffer, to)
      if (bytes > 0) throw new Error('the file is not complete')
    },
  })
}

export type {}
