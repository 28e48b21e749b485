// Checks that generated pages are current and that links and file names of all pages exist. `UPDATE=1 npm run
// test:unit` writes the generated pages.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { describe, test } from 'node:test'
import { type SettingName, settingDefinitions } from '../config/all-settings.ts'
import { assignmentLayer } from '../config/io/read-settings.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { presets } from '../config/presets.ts'
import { commandsPage } from './manual/commands-page.ts'
import { errorsPage } from './manual/errors-page.ts'
import { httpApiPage } from './manual/http-api-page.ts'
import { limitsPage } from './manual/limits-page.ts'
import { openApiText } from './manual/openapi.ts'
import { rightsPage } from './manual/rights-page.ts'
import { settingsPage } from './manual/settings-page.ts'

// Test inputs: . README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md openapi.json
const root = join(import.meta.dirname, '..')
const pages = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.md'], {
  cwd: root,
})
  .toString()
  .split('\n')
  .filter(Boolean)

const [apiPage, openApi] = await Promise.all([httpApiPage(), openApiText()])

describe('docs', () => {
  for (const [path, text] of [
    ['docs/reference/settings.md', settingsPage()],
    ['docs/reference/limits.md', limitsPage(readFileSync(join(root, 'docs/reference/limits.md'), 'utf8'))],
    ['docs/reference/commands.md', commandsPage()],
    ['docs/reference/errors.md', errorsPage()],
    ['docs/reference/http-api.md', apiPage],
    ['openapi.json', openApi],
    ['docs/reference/rights.md', rightsPage()],
  ] as const) {
    test(`${path} is current`, () => {
      const file = join(root, path)
      if (process.env['UPDATE'] === '1') writeFileSync(file, text)
      assert.equal(existsSync(file) ? readFileSync(file, 'utf8') : '', text, 'run UPDATE=1 npm run test:unit')
    })
  }

  test('every value on the page of settings can be typed', () => {
    const [page, devnet] = settingsPage().split('## The devnet preset') as [string, string]
    const parse = (name: string, text: string): unknown =>
      settingsFrom([assignmentLayer([`${name}=${text}`])])[name as SettingName]
    for (const [name, definition] of Object.entries(settingDefinitions)) {
      const row = page.split('\n').find(line => line.startsWith(`| \`${name}\` |`))!
      const [, cell, , values] = row.split(' | ')
      const below = page.split(`The default of \`${name}\` is:\n\n\`\`\`\n`)[1]?.split('\n')[0]
      assert.equal(parse(name, below ?? (cell === 'empty' ? '' : cell!.slice(1, -1))), definition.default)
      if (!('min' in definition)) continue
      const [, min, max] = /^(\w+) to (\w+)/.exec(values!)!
      assert.deepEqual([parse(name, min!), parse(name, max!)], [definition.min, definition.max])
    }
    const rows = [...devnet.matchAll(/^\| `(.*)` \| `(.*)` \|$/gm)]
    assert.deepEqual(
      Object.fromEntries(rows.map(([, name, text]) => [name, parse(name!, text!)])),
      presets.devnet,
    )
    settingsFrom([{ source: 'example', values: JSON.parse(/```json\n(.*?)```/s.exec(page)![1]!) }])
  })

  test('the guide to the library names only functions that it exports', async () => {
    const exported = await import('../client/inxt.ts')
    const [, table] = readFileSync(join(root, 'docs/publishing/library.md'), 'utf8').split(
      '| main functions |',
    )
    const names = [...table!.matchAll(/`(\w+)`/g)].map(([, name]) => name!)
    assert.deepEqual(
      names.filter(name => !(name in exported)),
      [],
    )
  })

  test('every defence has a test', () => {
    const text = readFileSync(join(root, 'docs', 'design', 'defences.md'), 'utf8')
    const rows = [...text.matchAll(/^\|(.*)\|$/gm)].map(([, row]) => row!.split('|').map(cell => cell.trim()))
    const attacks = rows.filter(([first]) => first !== 'attack' && first !== '---')
    assert(attacks.length > 30)
    const untested = attacks.filter(([, , tests]) => !/`[\w./-]+\.test\.ts`/.test(tests ?? ''))
    assert.deepEqual(untested, [])
  })

  test('every link to a file of the project works', () => {
    const broken = pages.flatMap(page => {
      const text = readFileSync(join(root, page), 'utf8')
      return [...text.matchAll(/\]\(([^)#:\s]+)(#[^)]*)?\)/g)]
        .map(([, target]) => normalize(join(dirname(page), target!)))
        .filter(target => !existsSync(join(root, target)))
        .map(target => `${page} → ${target}`)
    })
    assert.deepEqual(broken, [])
  })

  test('every link to a section names one of its headings', () => {
    const anchorsOf = (page: string): string[] =>
      [...readFileSync(join(root, page), 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
        heading!
          .toLowerCase()
          .replaceAll(/[^\w -]/g, '')
          .replaceAll(' ', '-'),
      )
    const broken = pages.flatMap(page =>
      [...readFileSync(join(root, page), 'utf8').matchAll(/\]\(([^)#:\s]*)#([^)]+)\)/g)]
        .filter(([, file, anchor]) => !anchorsOf(file ? join(dirname(page), file) : page).includes(anchor!))
        .map(([, file, anchor]) => `${page} → ${file}#${anchor}`),
    )
    assert.deepEqual(broken, [])
  })

  test('the index links to every page of the manual', () => {
    const index = readFileSync(join(root, 'docs', 'README.md'), 'utf8')
    const names = pages.flatMap(page => /^docs\/(?!README)(.*)/.exec(page)?.[1] ?? [])
    assert.deepEqual(
      names.filter(name => !index.includes(`](${name})`)),
      [],
    )
  })

  test('every file that a page names in code exists', () => {
    const problems: string[] = []
    for (const page of pages) {
      const text = readFileSync(join(root, page), 'utf8')
      const folders = [
        'base|config|resolver|edge|content|overlay|registry-contract|daemon|local-resolver',
        'services|features|migrations|dashboard|client|sim|cli|loadtests|deploy|examples|docs|test',
      ].join('|')
      for (const [, path] of text.matchAll(new RegExp(`\`((?:${folders})/[\\w./-]+\\.\\w+)\``, 'g'))) {
        // SQL in migrations/ belongs to the reader's project.
        if (!path!.endsWith('.sql') && !['', dirname(page)].some(from => existsSync(join(root, from, path!))))
          problems.push(`${page}: ${path}`)
      }
    }
    assert.deepEqual(problems, [])
  })
})
