// Checks that generated pages are current and that links and file names of all pages exist. `UPDATE=1 npm run
// test:unit` writes the generated pages.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { describe, test } from 'node:test'
import { sizeText } from '../base/bytes.ts'
import { faultCodes } from '../base/fault.ts'
import { settingDefinitions } from '../config/all-settings.ts'
import { presets } from '../config/presets.ts'
import { isReloadable } from '../config/reloadable-settings.ts'
import { renamedSettings } from '../config/renamed-settings.ts'
import type { SettingDefinition } from '../config/setting-definition.ts'

const root = join(import.meta.dirname, '..')
const pages = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.md'], {
  cwd: root,
})
  .toString()
  .split('\n')
  .filter(Boolean)

function settingsPage(): string {
  const text = ({ unit }: SettingDefinition, value: unknown): string =>
    value === '' ? '(empty)' : unit === 'bytes' ? sizeText(value as number) : `${value}`
  const rows = Object.entries(settingDefinitions as Record<string, SettingDefinition>).map(
    ([name, setting]) => {
      const devnet = (presets.devnet as Record<string, unknown>)[name]
      const range =
        'pattern' in setting
          ? setting.expected
          : `${text(setting, setting.min)} … ${text(setting, setting.max)} (${setting.unit})`
      const values = [text(setting, setting.default), devnet === undefined ? '' : text(setting, devnet)]
      const change = isReloadable(name) ? 'reload' : 'restart'
      const cells = [`\`${name}\``, setting.description, setting.advice, ...values, range, change]
      return `| ${cells.map(cell => cell.replaceAll('<', '&lt;')).join(' | ')} |`
    },
  )
  const renamed = Object.entries(renamedSettings).map(([old, name]) => `| \`${old}\` | \`${name}\` |`)
  return `# Settings

Generated from \`config/all-settings.ts\`.

\`inxt edge\` reads settings from \`--preset NAME\`, then \`--config FILE\` (JSON, nested or flat, comments allowed),
then \`--set name=value\`; the last one wins. SIGHUP (\`systemctl reload\`) applies the settings marked \`reload\`. The
others need a restart.

| setting | what it does | when to change it | default | with \`--preset devnet\` | values | after a change |
|---|---|---|---|---|---|---|
${rows.join('\n')}

## Old names

These names are still accepted. The log of the edge then gives the new one.

| old name | new name |
|---|---|
${renamed.join('\n')}
`
}

function faultsPage(): string {
  const rows = Object.entries(faultCodes).map(
    ([code, [meaning, hint]]) => `| \`${code}\` | ${meaning} | ${hint} |`,
  )
  return `# Faults

Generated from \`base/fault.ts\`: everything that may go wrong outside our own code, with what it means and what to try.

| code | what it means | what to try |
|---|---|---|
${rows.join('\n')}
`
}

describe('docs', () => {
  for (const [path, text] of [
    ['docs/reference/settings.md', settingsPage()],
    ['docs/reference/errors.md', faultsPage()],
  ] as const) {
    test(`${path} is current`, () => {
      const file = join(root, path)
      if (process.env['UPDATE'] === '1') writeFileSync(file, text)
      assert.equal(existsSync(file) ? readFileSync(file, 'utf8') : '', text, 'run UPDATE=1 npm run test:unit')
    })
  }

  test('every defence in the threat model has a test', () => {
    const text = readFileSync(join(root, 'docs', 'threat-model.md'), 'utf8')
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

  test('every file that a page names in code exists', () => {
    const problems: string[] = []
    for (const page of pages) {
      const text = readFileSync(join(root, page), 'utf8')
      const folders = [
        'base|config|resolver|edge|content|overlay|registry-contract|daemon',
        'client|sim|cli|loadtests|deploy|examples|docs|test',
      ].join('|')
      for (const [, path] of text.matchAll(new RegExp(`\`((?:${folders})/[\\w./-]+\\.\\w+)\``, 'g'))) {
        if (!existsSync(join(root, path!))) problems.push(`${page}: ${path}`)
      }
    }
    assert.deepEqual(problems, [])
  })
})
