// Recognises mdBook.

import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import type { Generator } from './generator.ts'
import { asTable, asText, readSettings } from './settings.ts'

export async function findMdbook(folder: string): Promise<Generator | undefined> {
  if (!existsSync(join(folder, 'book.toml'))) return undefined
  const { book, build, output } = await readSettings(join(folder, 'book.toml'))
  const renderers = asTable(output)
  // With several renderers, each gets a folder of its own.
  const subfolder = Object.keys(renderers).length > 1 ? 'html' : ''
  const address = asText(asTable(renderers['html'])['site-url'])
  return {
    id: 'mdbook',
    name: 'mdBook',
    evidence: 'book.toml',
    command: 'mdbook build',
    invocation: /^mdbook build\b/,
    output: posix.join(asText(asTable(build)['build-dir']) ?? 'book', subfolder),
    outputOption: { names: ['--dest-dir', '-d'], subfolder },
    sources: asText(asTable(book)['src']) ?? 'src',
    address,
    takesHost: false,
    needsNodePackages: false,
    installHint:
      'Install mdBook (https://rust-lang.github.io/mdBook/), and the plugins that book.toml names.',
    override: (_, keepsPath) =>
      keepsPath || address === undefined ? {} : { variables: { MDBOOK_OUTPUT__HTML__SITE_URL: '/' } },
  }
}
