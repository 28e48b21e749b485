import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseProject } from '../project/project-file.ts'
import { type Finding, passGate } from './gate.ts'

const ignored = (...paths: string[]): Finding[] => [
  { check: 'ignored-files', what: 'Ignored', paths, advice: 'Remove them.' },
]

test('the printed exception allows the named files, and no others', async () => {
  const found = ignored('a.sql', 'private/', '[id]*.js', 'a: "b" ')
  const { hint } = await passGate(found, {}).catch(error => error)
  const { allow } = parseProject(`{${/"allow": .*\]/.exec(hint)![0]}}`, 'inxt.json')
  await passGate(found, { allow })
  await assert.rejects(passGate(ignored('private/a', 'old/a.sql', 'i.js'), { allow }), {
    code: 'publish/stopped',
    message: 'Ignored: old/a.sql, i.js',
  })
})

test('an exception applies to one check, and a mistyped one is an error', async () => {
  await passGate(ignored('a'), { allow: ['ignored-files'] })
  for (const entry of ['lfs-pointers', 'lfs-pointers:a', 'ignored-files:'])
    await assert.rejects(passGate(ignored('a'), { allow: [entry] }), { code: 'publish/stopped' })
  await assert.rejects(passGate([], { allow: ['ignored'] }), { code: 'input/invalid' })
  assert.throws(() => parseProject('{"allow":["project-root:a"]}', 'inxt.json'), /takes no path/)
})

test('no permanent exception is suggested for an older commit', async () => {
  const found = (['no-start-page', 'older-commit'] as const).map(check => ({ check, what: '', advice: '' }))
  await assert.rejects(passGate(found, {}), { hint: /add --allow no-start-page --allow older-commit\.$/ })
})

test('no permanent exception is suggested for an unfinished merge or build', async () => {
  for (const check of ['unfinished-merge', 'leftover-files'] as const)
    await assert.rejects(passGate([{ check, what: '', advice: 'Finish it.' }], {}), {
      hint: `Finish it. If it is intended, add --allow ${check}.`,
    })
})

test('a caller that can ask gets the findings, and decides', async () => {
  await passGate(ignored('a'), {
    askToAllow: async ({ details }) => details?.[0] === 'Ignored: a. Remove them.',
  })
  await assert.rejects(passGate(ignored('a'), { askToAllow: async () => false }), { code: 'publish/stopped' })
})

test('a stop says whether the version is private, incomplete or outdated', async () => {
  const finding = (check: Finding['check']): Finding => ({ check, what: 'Found', advice: 'Mend it.' })
  for (const [findings, kinds] of [
    [[...ignored('a'), { ...finding('older-commit'), isWarning: true }], 'private'],
    [[finding('older-commit')], 'outdated'],
    [[...ignored('a'), finding('lfs-pointers'), finding('no-start-page')], 'private and incomplete'],
  ] as const)
    await assert.rejects(passGate(findings, {}), {
      meaning: `The version seems to be ${kinds}, so the site stays as it is.`,
    })
})

test('after a refusal, the hint names no exception', async () => {
  await assert.rejects(
    passGate(ignored('a'), { askToAllow: async () => false }),
    ({ hint }: { hint: string }) => {
      assert.match(hint, /^Remove them\./)
      return !hint.includes('allow')
    },
  )
})
