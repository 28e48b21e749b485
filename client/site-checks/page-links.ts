// Reads the URLs in an HTML page, in linear time. Follows the HTML standard, "Tokenization", as far as start tags go.

import { readFileSync } from 'node:fs'
import { fileText } from '../../base/bytes.ts'
import { unreadable } from '../../base/io/file.ts'
import type { ScannedFile } from '../../content/io/scan-folder.ts'

/** URLs are as the page writes them. */
export interface PageLinks {
  readonly base: string | undefined
  readonly canonical: string | undefined
  readonly scriptsAndStyles: readonly string[]
  readonly all: readonly string[]
}

interface Tag {
  readonly name: string
  readonly attributes: ReadonlyMap<string, string>
  /** Content of an element that contains no tags, such as a script. */
  readonly text: string
}

const pageBytesMax = 16 * 1024 * 1024
const textElements = new Set(['script', 'style', 'textarea', 'title', 'xmp'])
const urlAttributes = new Set(['href', 'src', 'action', 'poster', 'data', 'data-src', 'xlink:href'])
const urlInCode = /(?:\burl\(\s?["']?|\b(?:fetch|import|from)[ (]?["'])([^\s"'()]{1,2000})/g

/** Returns undefined for a page that is too large. Fault config/unreadable. */
export function readPageLinks(page: ScannedFile): PageLinks | undefined {
  const html = readPage(page)
  return html === undefined ? undefined : pageLinks(html)
}

/** Synchronous, because for thousands of small files the thread pool costs more than the reading. */
export function readPage({ sizeBytes, content, source }: ScannedFile): string | undefined {
  if (sizeBytes > pageBytesMax) return undefined
  try {
    return fileText(content ?? readFileSync(source))
  } catch (cause) {
    throw unreadable(source, cause)
  }
}

export function pageLinks(html: string): PageLinks {
  let base: string | undefined
  let canonical: string | undefined
  const scriptsAndStyles = new Set<string>()
  const all = new Set<string>()
  for (const tag of startTags(html)) {
    const { name, attributes } = tag
    const url = attributes.get(name === 'script' ? 'src' : 'href')
    const relations = name === 'link' ? (attributes.get('rel') ?? '').toLowerCase().split(/\s+/) : []
    if (name === 'base') base ??= url
    if (relations.includes('canonical')) canonical ??= url
    const isLoaded =
      name === 'script' || relations.includes('stylesheet') || relations.includes('modulepreload')
    if (isLoaded && url) scriptsAndStyles.add(url)
    for (const one of urlsOf(tag)) if (one) all.add(one)
  }
  return { base, canonical, scriptsAndStyles: [...scriptsAndStyles], all: [...all] }
}

function urlsOf({ name, attributes, text }: Tag): (string | undefined)[] {
  const urls: (string | undefined)[] = []
  for (const [key, value] of attributes) {
    if (urlAttributes.has(key)) urls.push(value)
    if (key === 'srcset')
      for (const candidate of value.split(',')) urls.push(candidate.trim().split(/\s/, 1)[0])
    if (key === 'content' && name === 'meta') urls.push(/^\d+; ?url=['"]?([^'"]+)/i.exec(value)?.[1])
  }
  const code = text || attributes.get('style')
  if (code) for (const [, url] of code.matchAll(urlInCode)) urls.push(url)
  return urls
}

export function* startTags(html: string): Generator<Tag> {
  const opening = /<!--|<([a-z][^\s/>]*)/gi
  const attribute = /[\s/]*([^\s/>][^\s/>=]*)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s>]*)))?/y
  const positionOf = (end: RegExp, from: number): number => {
    end.lastIndex = from
    return end.exec(html)?.index ?? html.length
  }
  for (let found = opening.exec(html); found !== null; found = opening.exec(html)) {
    const name = found[1]?.toLowerCase()
    if (name === undefined) {
      opening.lastIndex = positionOf(/--!?>/g, found.index + '<!'.length)
      continue
    }
    const attributes = new Map<string, string>()
    let tagEnd = opening.lastIndex
    attribute.lastIndex = tagEnd
    for (let match = attribute.exec(html); match !== null; match = attribute.exec(html)) {
      const key = match[1]!.toLowerCase()
      if (!attributes.has(key))
        attributes.set(key, decodeEntities(match[2] ?? match[3] ?? match[4] ?? '').trim())
      tagEnd = attribute.lastIndex
    }
    opening.lastIndex = textElements.has(name) ? positionOf(new RegExp(`</${name}`, 'gi'), tagEnd) : tagEnd
    yield { name, attributes, text: html.slice(tagEnd, opening.lastIndex) }
  }
}

const entities: Readonly<Record<string, string>> = { amp: '&', apos: "'", quot: '"', lt: '<', gt: '>' }

/** Decodes the character references that HTML and XML share. Zola writes every slash as one. */
export function decodeEntities(text: string): string {
  if (!text.includes('&')) return text
  return text.replace(/&(?:#(\d{1,6}|[xX][\da-fA-F]{1,5})|(amp|apos|quot|lt|gt));/g, (_, number, name) =>
    number === undefined ? entities[name]! : String.fromCodePoint(Number(`0${number}`)),
  )
}
