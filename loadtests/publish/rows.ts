// The rows of `npm run load -- publish`, and their sites. All content is random, so no round reuses that of another.

import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface Row {
  readonly name: string
  readonly title: string
  readonly servers: number
  readonly isDistant: boolean
  /** Fills an empty folder. Returns the path of a file to check after the copy. */
  readonly create: (folder: string) => string
  /** Changes a file, and returns its path. Without it, each round copies a new site. */
  readonly change?: (folder: string) => string
}

const pageCount = 3000
const pagesPerFolder = 100
const pageBytes = 10_000
const videoCount = 4
const videoBytes = 50_000_000

function write(folder: string, path: string, content: string | Uint8Array): string {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), content)
  return path
}

function writePage(folder: string, number: number): string {
  const path = number === 0 ? 'index.html' : `part-${Math.floor(number / pagesPerFolder)}/page-${number}.html`
  const text = `<!doctype html>\n<pre>${randomBytes(pageBytes).toString('base64')}`
  return write(folder, path, text.slice(0, pageBytes))
}

function writePages(folder: string): string {
  const paths = Array.from({ length: pageCount }, (_, number) => writePage(folder, number))
  return paths.at(-1)!
}

function writeVideos(folder: string): string {
  writePage(folder, 0)
  const paths = Array.from({ length: videoCount }, (_, number) =>
    write(folder, `video-${number}.mp4`, randomBytes(videoBytes)),
  )
  return paths.at(-1)!
}

const changedPage = {
  isDistant: true,
  create: writePages,
  change: (folder: string) => writePage(folder, pageCount / 2),
}
const firstCopy = { servers: 1, isDistant: false }

/** Ordered by the number of servers, because the network only grows. */
export const rows: readonly Row[] = [
  { name: 'page', title: 'one changed page of 3,000, across 100 ms', servers: 1, ...changedPage },
  { name: 'files', title: 'first copy of 3,000 files of 10 kB', create: writePages, ...firstCopy },
  { name: 'large', title: 'first copy of 200 MB', create: writeVideos, ...firstCopy },
  {
    name: 'three',
    title: 'the changed page with three servers; rsync copies to one',
    servers: 3,
    ...changedPage,
  },
]
