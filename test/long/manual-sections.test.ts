// The long suites run commands of the manual, but too rarely to notice an edit that takes a page or an example away.

import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { projectRoot } from '../harness/processes.ts'
import { stepsIn } from '../manual/examples.ts'
import { programsOf, testFilesImportedBy } from './selection.ts'
import { suites } from './suites.ts'

// Test inputs: docs test
const read = (path: string): string => readFileSync(join(projectRoot, path), 'utf8')
const files = [...testFilesImportedBy(Object.values(suites).flatMap(programsOf), read)]

const pageLiteral = /'(?:docs\/)?([a-z][\w/-]*\.md)'/g
/** Functions of the suites that take a heading. */
const readers = 'stepsIn|commandsIn|follow|guide|example|recipe|runAll|serveAlone'
const call = String.raw`\b(?:${readers})\(\s*(?:\w+, )*(?:'\S+\.md', )?'[^']+'`
const fieldOrList = String.raw`section: '.*'|[sS]ections? (?:of|=) \[[^\]]+`
const headingUse = new RegExp(`${call}|${fieldOrList}`, 'g')

const pagesIn = (text: string): string[] => Array.from(text.matchAll(pageLiteral), ([, page]) => page!)

test('every page that a long suite reads or covers exists', () => {
  const missing = [...files, 'test/long/suites.ts'].flatMap(file =>
    pagesIn(read(file))
      .filter(page => !existsSync(join(projectRoot, 'docs', page)))
      .map(page => `${file}: ${page}`),
  )
  assert.deepEqual(missing, [])
})

test('every section that a long suite runs has commands', async () => {
  const missing: string[] = []
  let count = 0
  for (const file of files) {
    const text = read(file)
    const ofFile = text.includes("from './manual.ts'") ? ['installation.md'] : pagesIn(text)
    if (ofFile.length === 0) continue
    for (const [use] of text.matchAll(headingUse)) {
      // A use without a page of its own means one of those that its file names.
      const pages = pagesIn(use).length > 0 ? pagesIn(use) : ofFile
      for (const [, heading] of use.matchAll(/'([A-Z\d][^']*)'/g)) {
        count++
        await Promise.any(pages.map(page => stepsIn(page, heading))).catch(() =>
          missing.push(`${file}: "${heading}" in ${pages.join(' or ')}`),
        )
      }
    }
  }
  assert.deepEqual(missing, [])
  assert.ok(count > 100, `${count} sections are named`)
})
