// The files of the measured sites and the order in which they are requested. Both follow from a seed.

import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { brotliCompressSync, constants } from 'node:zlib'
import { integerBelow, type Random } from '../../base/random.ts'

/** Sizes are log-normal around 10 kB: two thirds of them lie between 3.7 and 27 kB. */
function sizeFrom(random: Random): number {
  const normal = Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next())
  return Math.ceil(10_000 * Math.exp(normal))
}

/** Returns `length` items. The nth item of the list has a weight of n^-0.8 (Zipf). */
export function zipfSequence<Item>(random: Random, items: readonly Item[], length: number): Item[] {
  let total = 0
  const sums = items.map((_, rank) => (total += (rank + 1) ** -0.8))
  return Array.from({ length }, () => {
    const wanted = random.next() * total
    let [low, high] = [0, items.length - 1]
    while (low < high) {
      const middle = (low + high) >> 1
      if (sums[middle]! < wanted) low = middle + 1
      else high = middle
    }
    return items[low]!
  })
}

function write(folder: string, path: string, bytes: Uint8Array | string): string {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), bytes)
  return path
}

/** Writes a start page and `count` files that cannot be compressed. Returns the paths of the latter. */
export function writeImages(folder: string, count: number, random: Random, sizeOf = sizeFrom): string[] {
  write(folder, '/index.html', '<!doctype html>\n<title>Images</title>\n')
  return Array.from({ length: count }, (_, i) =>
    write(folder, `/media/${i % 40}/photo-${i}.jpg`, randomBytes(sizeOf(random))),
  )
}

/** Writes pages, scripts and style sheets, and for nginx a Brotli copy of each in `copies`. */
export function writeTexts(folder: string, copies: string, count: number, random: Random): string[] {
  const words = Array.from({ length: 500 }, () => integerBelow(random, 36 ** 5).toString(36))
  write(folder, '/index.html', '<!doctype html>\n<title>Texts</title>\n')
  return Array.from({ length: count }, (_, i) => {
    const text = zipfSequence(random, words, 200 + Math.ceil(sizeFrom(random) / 6)).join(' ')
    const path = `/docs/${i % 10}/part-${i}.${['html', 'js', 'css'][i % 3]}`
    write(copies, path, text)
    write(copies, `${path}.br`, brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }))
    return write(folder, path, text)
  })
}

export function writeFilm(folder: string, sizeMib: number): string {
  write(folder, '/index.html', '<!doctype html>\n<title>Film</title>\n')
  for (let i = 0; i < sizeMib; i++) appendFileSync(join(folder, 'film.mp4'), randomBytes(1024 * 1024))
  return '/film.mp4'
}
