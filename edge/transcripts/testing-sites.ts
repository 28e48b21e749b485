// Fixtures for the transcripts: a few sites, one block and some routes, all in memory.
//
// Content identifiers are words such as "cid-index", because only the gateway parses them. Files under `/broken` fail
// in the ways that a network can fail.

import * as v from 'valibot'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import type { Content, Resolved, Routes, Sites } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import type { Field, Handler, IngressRequest } from '../semantics/message.ts'
import { serve } from '../serve-route.ts'
import { longText, ruledFiles, variantsOf } from './testing-rules.ts'

export const blockCid = 'bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e'

const files: Readonly<Record<string, string>> = {
  'index.html': '<h1>Welcome</h1>',
  '404.html': '<h1>Lost</h1>',
  'style.css': 'body { margin: 0 }',
  'letters.txt': 'abcdefghijklmnopqrstuvwxyz',
  'empty.txt': '',
  'data.unheard': '\u0001\u0002',
  'a b/ü.txt': 'spaces and umlauts',
  'how/index.html': '<h1>How</h1>',
  'how/404.html': '<h1>Lost in how</h1>',
  'bare/file.txt': 'no index here',
  'broken/gone.bin': 'first',
  'broken/late.bin': 'first',
  'broken/short.bin': 'shorter than announced',
  'broken/half.bin': 'halfway',
  'long.txt': longText,
  'late.txt': longText.toUpperCase(),
  // Variants are shared by all transcripts, so a test that expects none needs a file of its own.
  'unasked.txt': `${longText} ${longText}`,
  'photo.jpg': longText,
  ...ruledFiles,
}

/** Sites whose root is a folder of the first site. */
const folders: Readonly<Record<string, string>> = {
  'cid-root': '',
  'cid-bare': 'bare',
  'cid-ruled': 'ruled',
  'cid-spoilt': 'spoilt',
}

const variants = variantsOf('cid-long', longText)

const byCid = new Map(Object.entries(files).map(([path, text]) => [cidOf(path), text]))

export const sites: Sites = {
  find(label) {
    if (label === 'welcome') return { root: 'cid-root', sequence: 7 }
    if (`cid-${label}` in folders) return { root: `cid-${label}`, sequence: 1 }
    if (label === 'owing') return 'unpaid'
    return label === 'reserved' ? 'empty' : 'unknown'
  },
  unpaidCause: () => 'balance',
  labelOfDomain: host => (host === 'www.example.org' ? 'welcome' : undefined),
}

export const content: Content = {
  async resolve(root, path): Promise<Resolved> {
    if (path === 'broken/lookup') throw new Fault('net/unreachable', 'Two holders did not answer.')
    const full = [folders[root], path].filter(Boolean).join('/')
    const text = files[full]
    // The announced size of this file is wrong, which only reading reveals.
    const more = full === 'broken/short.bin' ? 10 : 0
    if (text !== undefined) return { kind: 'file', cid: cidOf(full), sizeBytes: utf8(text).length + more }
    const isDirectory = full === '' || Object.keys(files).some(one => one.startsWith(`${full}/`))
    return isDirectory ? { kind: 'directory', cid: cidOf(full) } : { kind: 'missing' }
  },
  async *read(_root, cid, { start, end }, _signal, onSource) {
    if (cid === cidOf('broken/gone.bin')) throw new Fault('content/missing', 'No holder of cid-x answered.')
    if (cid === cidOf('broken/late.bin')) throw new Fault('net/unreachable', 'The holder was too slow.')
    if (cid === cidOf('long.txt')) onSource?.({ from: 'peer', which: '127.0.1.3' })
    const bytes = utf8(byCid.get(cid)!).subarray(start, end)
    for (let at = 0; at < bytes.length; at += 5) {
      if (at > 0 && cid === cidOf('broken/half.bin')) throw new Fault('content/missing', 'The holder died.')
      yield bytes.subarray(at, at + 5)
    }
  },
  block: async cid => (cid === blockCid ? utf8('hello') : undefined),
}

const challenges = async (host: string, token: string): Promise<string | undefined> =>
  host === 'www.example.org' && token === 'tok-1' ? 'tok-1.thumb' : undefined

const row = { summary: '', caller: 'anybody', response: v.unknown() } as const

export const routes: Routes = {
  ...serve({ ...row, method: 'GET', path: '/inxt/status', caller: 'page' }, () => ({ alive: true })),
  ...serve(
    {
      ...row,
      method: 'GET',
      path: '/inxt/holders/<cid>',
      caller: 'page',
      query: v.object({ limit: v.optional(v.string()) }),
    } as const,
    ({ params, query }) => ({ ...params, limit: query.limit ?? null }),
  ),
  ...serve(
    { ...row, method: 'POST', path: '/inxt/uploads/missing', bytesMax: 64, body: v.unknown() },
    ({ body }) => ({ got: body }),
  ),
  ...serve({ ...row, method: 'POST', path: '/inxt/uploads', bytesMax: 1024 }, () => {
    throw new Fault('store/full', 'The store of this edge is full.')
  }),
}

export function createTestIngress(meter: Meter = createMeter(), files: Content = content): Handler {
  const suffixes = ['inxt'] as const
  const ownHosts = ['127.0.0.1', 'localhost', '::1']
  const about = { suffixes, ownHosts, edgeName: 'edge-1', hstsS: 3600 }
  return createIngress({ ...about, sites, content: files, routes, challenges, meter, variants })
}

export interface RequestParts {
  readonly method?: string
  readonly target?: string
  readonly version?: IngressRequest['version']
  readonly secure?: boolean
  readonly fields?: readonly Field[]
  readonly body?: string
  readonly signal?: AbortSignal
}

/** A request with defaults: GET / of welcome.inxt at a fixed time. */
export function request(parts: RequestParts = {}): IngressRequest {
  const { method = 'GET', target = '/', version = '1.1', body = '' } = parts
  const fields = parts.fields ?? [['Host', 'welcome.inxt']]
  const signal = parts.signal ?? new AbortController().signal
  const receivedAt = Date.UTC(2026, 0, 1)
  const from = { client: '127.0.0.1', secure: parts.secure ?? false, receivedAt, signal }
  return { method, target, version, fields, body: chunks(body), ...from }
}

async function* chunks(text: string): AsyncGenerator<Uint8Array> {
  if (text !== '') yield utf8(text)
}

function cidOf(path: string): string {
  return path === ''
    ? 'cid-root'
    : `cid-${path
        .replace('/index.html', '')
        .replace(/\.\w+$/, '')
        .replace(/[^a-z0-9]+/g, '-')}`
}
