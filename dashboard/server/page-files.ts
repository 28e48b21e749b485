// The files of the page, as `deploy/build.ts` writes them.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'
import { Fault } from '../../base/fault.ts'
import { bytesResponse, type Field, type IngressResponse } from '../../edge/semantics/message.ts'

/** Files by URL path. */
export type PageFiles = ReadonlyMap<string, Uint8Array>

// Test inputs: dashboard/page
/** `npm install` builds the page; an installed package contains it. */
const folders = ['../../dist/dashboard', '../../dashboard'].map(path => join(import.meta.dirname, path))

const types: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'main.js': 'text/javascript; charset=utf-8',
  'main.css': 'text/css; charset=utf-8',
  'plot.js': 'text/javascript; charset=utf-8',
  'offline.js': 'text/javascript; charset=utf-8',
  'app.webmanifest': 'application/manifest+json',
  'icon.svg': 'image/svg+xml',
}

/** Value of Content-Security-Policy; `connect` lists the addresses to which the page may connect. */
export function pagePolicy(connect: string): string {
  const own =
    "style-src 'self'; script-src 'self'; img-src 'self' data:; manifest-src 'self'; worker-src 'self'"
  const nothing = "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
  return `default-src 'none'; ${own}; connect-src ${connect}; ${nothing}`
}

export const fileFields: readonly Field[] = [
  ['Cache-Control', 'no-cache'],
  ['X-Content-Type-Options', 'nosniff'],
  ['Referrer-Policy', 'no-referrer'],
  ['Content-Security-Policy', pagePolicy("'self'")],
]

/** The page of the local resolver has its own document and script. Fault `state/broken` without the built page. */
export async function readPageFiles(page: 'dashboard' | 'resolver' = 'dashboard'): Promise<PageFiles> {
  const own = page === 'resolver' ? 'resolver' : '.'
  const folder = folders.find(path => existsSync(join(path, own, 'main.js')))
  if (folder === undefined)
    throw new Fault('state/broken', 'the dashboard page is missing', {
      hint: 'Build it with `npm install`.',
    })
  const names = Object.keys(types)
  const files = await Promise.all(
    names.map(name => readFile(join(folder, /^(index|main\.js)/.test(name) ? own : '.', name))),
  )
  return new Map(names.map((name, i) => [`/${name === 'index.html' ? '' : name}`, files[i]!]))
}

/** The highest quality would take three times as long, and save 1 %. */
const params = { [constants.BROTLI_PARAM_QUALITY]: 10 }
const encodings = [
  { name: 'br', compress: (bytes: Uint8Array) => promisify(brotliCompress)(bytes, { params }) },
  { name: 'gzip', compress: (bytes: Uint8Array) => promisify(gzip)(bytes) },
].map(encoding => ({
  ...encoding,
  accepted: new RegExp(String.raw`\b${encoding.name}\b(?!;\s*q=0(?![.\d]*[1-9]))`),
  compressed: new WeakMap<Uint8Array, Promise<Uint8Array>>(),
}))

/** Returns undefined if there is no such file. */
export async function fileResponse(
  files: PageFiles,
  path: string,
  acceptEncoding = '',
): Promise<IngressResponse | undefined> {
  const bytes = files.get(path)
  if (bytes === undefined) return undefined
  const type = types[path.slice(1) || 'index.html']!
  const fields: Field[] = [['Content-Type', type], ['Vary', 'Accept-Encoding'], ...fileFields]
  const encoding = encodings.find(({ accepted }) => accepted.test(acceptEncoding))
  if (encoding === undefined) return bytesResponse(200, fields, bytes)
  const { name, compress, compressed } = encoding
  if (!compressed.has(bytes)) compressed.set(bytes, compress(bytes))
  return bytesResponse(200, [...fields, ['Content-Encoding', name]], await compressed.get(bytes)!)
}
