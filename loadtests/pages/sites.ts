// The sites that the browser visits. Each call returns files of the same sizes that share no block with earlier ones.
//
// A visit loads every file of its site. The element with the id `largest` causes the largest contentful paint.

import { randomBytes, randomFillSync, randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, crc32, deflateSync } from 'node:zlib'
import { projectRoot } from '../../test/harness/processes.ts'

export type Files = Readonly<Record<string, string | Buffer>>

export const sites = { shop, docs, app, download }
export type SiteName = keyof typeof sites

export function writeFiles(folder: string, files: Files): void {
  mkdirSync(folder, { recursive: true })
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
}

const compressed = new Map<string, Buffer>()

/** Returns the texts of a site with Brotli's best compression. */
export function compressedTexts(files: Files): { file: string; bytes: Buffer }[] {
  return Object.entries(files).flatMap(([file, text]) => {
    if (typeof text !== 'string') return []
    if (!compressed.has(text)) compressed.set(text, brotliCompressSync(text))
    return { file, bytes: compressed.get(text)! }
  })
}

export const pathOf = (file: string): string => (file === 'index.html' ? '/' : `/${file}`)

/** The browser finds the picture at the top in the style sheet, after it has requested the other pictures. */
function shop(): Files {
  const products = pictures('product', 24, 65)
  return {
    'index.html': page(
      '<link rel="stylesheet" href="shop.css"><script src="shop.js"></script>',
      `<h1>Shop</h1><div id="largest"></div>${imageTags(products)}${article(20)}`,
    ),
    'shop.css': styleSheet(120, '#largest { height: 500px; background: url(hero.png) center / cover }'),
    'shop.js': script(250),
    'hero.png': picture(800, 200),
    ...products,
  }
}

/** The first paragraph is invisible until its font has arrived, which competes with diagrams and a deferred script. */
function docs(): Files {
  const diagrams = pictures('diagram', 6, 60)
  const fonts = { text: '#largest', heading: 'h1', code: 'code' }
  const rules = Object.entries(fonts).map(
    ([name, selector]) => `@font-face { font-family: ${name}; src: url(${name}.woff2); font-display: block }
      ${selector} { font-family: ${name}, sans-serif }`,
  )
  const introduction = 'This page explains how to install and configure the program. '.repeat(14)
  return {
    'index.html': page(
      '<link rel="stylesheet" href="docs.css"><script defer src="search.js"></script>',
      `<nav>Manual</nav><h1>Installation</h1><code>npm install</code>
      <p id="largest" style="height: 100vh">${introduction}</p>${article(50)}${imageTags(diagrams)}`,
    ),
    'docs.css': styleSheet(80, rules.join('\n')),
    'search.js': script(300),
    ...Object.fromEntries(Object.keys(fonts).map(name => [`${name}.woff2`, font()])),
    ...diagrams,
  }
}

/** Scripts load a route and its data, which name the pictures. The largest one is requested last. */
function app(): Files {
  const thumbnails = pictures('thumbnail', 12, 25)
  const cover =
    '<img id="largest" src="cover.png" style="position: absolute; top: 80px; left: 0; width: 100%">'
  const main = `import './vendor.js'
    document.body.innerHTML = '<h1>Albums</h1>'
    const [route, album] = await Promise.all([import('./route.js'), fetch('album.json').then(got => got.json())])
    route.render(album)`
  return {
    'index.html': page(
      `<link rel="stylesheet" href="app.css"><script async src="analytics.js"></script>
      <script type="module" src="main.js"></script><link rel="modulepreload" href="vendor.js">`,
      '',
    ),
    'app.css': styleSheet(60, 'h1 { margin-bottom: 100vh }'),
    'analytics.js': script(200),
    'vendor.js': script(500),
    'main.js': script(150, main),
    'route.js': script(
      80,
      "export const render = album => document.body.insertAdjacentHTML('beforeend', album.html)",
    ),
    'album.json': JSON.stringify({ id: randomUUID(), html: imageTags(thumbnails) + cover + article(15) }),
    'cover.png': picture(800, 150),
    ...thumbnails,
  }
}

function download(): Files {
  return { 'index.html': page('', ''), 'large.bin': randomBytes(50e6) }
}

function page(head: string, body: string): string {
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><title>${randomUUID()}</title>
    <meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,">
    ${head}</head><body>${body}</body></html>`
}

const packageFile = (path: string): Buffer => readFileSync(join(projectRoot, 'node_modules', path))
const excerpt = (path: string, kB: number): string => packageFile(path).toString('ascii', 0, 1000 * kB)

/** Real code in a comment compresses as usual, and takes no time to run. */
function padding(path: string, kB: number): string {
  return `/* ${randomUUID()} ${excerpt(path, kB).replaceAll('*/', '* ')} */\n`
}

const script = (kB: number, code = ''): string => padding('ethers/dist/ethers.min.js', kB) + code
const styleSheet = (kB: number, rules: string): string =>
  padding('swagger-ui-dist/swagger-ui.css', kB) + rules
const article = (kB: number): string =>
  `<details>${excerpt('ioredis/README.md', kB).replaceAll('<', '&lt;')}</details>`

/** A WOFF2 file of 77 kB. Bytes 24 to 27 are its version, which may be any number. */
function font(): Buffer {
  return randomFillSync(packageFile('http-cache-tests/asset/fonts/fontawesome-webfont.woff2'), 24, 4)
}

function pictures(name: string, count: number, kB: number): Files {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`${name}-${i}.png`, picture(360, kB)]))
}

function imageTags(files: Files): string {
  return Object.keys(files)
    .map(name => `<img src="${name}" width="180" height="180" alt="">`)
    .join('')
}

/** A square greyscale PNG. Rows of noise give it its size, and the others are black. */
function picture(side: number, kB: number): Buffer {
  // Each row begins with its filter type.
  const rows = Buffer.alloc(side * (side + 1))
  for (let row = 0; row * side < 1000 * kB; row++) randomFillSync(rows, row * (side + 1) + 1, side)
  return Buffer.concat([
    Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'),
    pngChunk('IHDR', Buffer.concat([uint32(side), uint32(side), Buffer.of(8, 0, 0, 0, 0)])),
    pngChunk('IDAT', deflateSync(rows)),
    pngChunk('IEND', Buffer.alloc(0)),
  ])
}

function pngChunk(type: string, data: Buffer): Buffer {
  const body = Buffer.concat([Buffer.from(type), data])
  return Buffer.concat([uint32(data.length), body, uint32(crc32(body))])
}

const uint32 = (value: number): Buffer => Buffer.of(value >>> 24, value >>> 16, value >>> 8, value)
