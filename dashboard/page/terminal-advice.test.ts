import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, type FaultCode, faultCodes } from '../../base/fault.ts'
import { brokenSiteText, DataChanges } from '../../client/key-value/sql/data-changes.ts'
import { inheritanceWarnings, teamWarnings } from '../../client/team/removal-sentences.ts'
import { errorText, splitAdvice } from './terminal-advice.ts'

test('separates advice that names a command, an option or a variable', () => {
  for (const terminal of [
    'Check that this machine has HTTPS_PROXY set.',
    '`inxt sites` lists your sites.',
    'inxt name renew shop',
    'Run `timedatectl` on this server.',
    'Run the command with sudo.',
    'Run this command elsewhere.',
    'Set NODE_EXTRA_CA_CERTS to its root certificate.',
    '--copies 1 accepts a single copy.',
    'Run `sudo inxt doctor`. Then try again.',
  ])
    for (const gap of [' ', '\n'])
      assert.deepEqual(splitAdvice(`It failed.${gap}${terminal}`), { plain: 'It failed.', terminal })
  assert.deepEqual(splitAdvice('The key is revoked. See `inxt key list`. Its version is still live.'), {
    plain: 'The key is revoked. Its version is still live.',
    terminal: 'See `inxt key list`.',
  })
})

test('keeps the part of a sentence that needs no terminal', () => {
  for (const [terminal, plain] of [
    ['Renew it: inxt name renew shop', 'Renew it.'],
    ['Change the name servers first, or use --drop-mx.', 'Change the name servers first.'],
    ['DNS does not list 192.0.2.1; see `inxt why shop`', 'DNS does not list 192.0.2.1.'],
    ['Run the command again, or release them with `inxt domain release`.', 'Try again.'],
    ['To withdraw it: inxt name hand-over shop none', ''],
    ['Follow it with: inxt app status shop', ''],
    ['Use --keys, or add --from-team.', ''],
  ] as const)
    assert.deepEqual(splitAdvice(terminal, true), { plain, terminal })
})

test('a warning of one sentence keeps its cause in view, without the command or option', () => {
  for (const [cause, advice] of [
    ['www A had a health check, which the export lacks', ': add one with `inxt domain dns add --check`'],
    ['its public port is not checked', ', because of --check none'],
    ['nothing was compared', ': --from ADDRESS names a server of the present provider'],
    ['a restore has undone 2.sql', '; to repeat them, run `inxt db migrate`'],
    ['files is an R2 bucket', ': put `inxt proxy --host origin` before it'],
    ['it is not in the list', ': use --all-domains, or name all with --domain'],
    ['the edges do not serve it now', ': name it with --domain when they do'],
    ['this one has no copy', '; to begin without them, deploy with --drop-silent-machines'],
    ['daily backups are paused', ': `sudo inxt edge backup --partner north` resumes them'],
    ['_proxy.json: its rules need these secrets, or requests fail: WORD', '; see inxt secret list'],
  ] as const)
    assert.deepEqual(splitAdvice(cause + advice), { plain: `${cause}.`, terminal: cause + advice })
})

test('asks for another attempt instead of another command', () => {
  assert.deepEqual(splitAdvice('It failed.\nRun the same command again. Or wait, and repeat this command.'), {
    plain: 'It failed.\nTry again. Or wait, and try again.',
    terminal: '',
  })
})

test('keeps what happened, and names that only resemble a command', () => {
  for (const plain of [
    'The key --note has no value.',
    'not published: --draft.html',
    'not published: --old-draft.html, notes.txt',
    'example.org: it is served from the records of `inxt domain dns`',
    'The function failed: INXT_KEY is undefined',
    'The function failed.\nError: NODE_ENV is not set.\nFix it.',
    'These pages fail:\n  /inxt notes.html\n\n  /a --b.html\nRepair them.',
    'These files are public:\n--draft.html\nINXT_KEY.txt\nRemove them.',
    'It failed.\nOpen shop.inxt or main--shop.inxt again. Add the secret API_KEY. Deposit INXT first.',
  ])
    assert.deepEqual(splitAdvice(plain), { plain, terminal: '' })
})

test('no standard hint leaves a command, an option or a variable in view', () => {
  for (const code of Object.keys(faultCodes) as FaultCode[]) {
    const [what, , hint] = new Fault(code, 'It failed.').responseLines()
    assert.doesNotMatch(splitAdvice(`${what}\n${hint}`).plain, /`inxt|--|command again|[A-Z]_[A-Z]/, code)
  }
})

test('separates advice on any line', () => {
  assert.deepEqual(
    splitAdvice('it fails\nCheck it. `inxt app logs shop` shows why.\nFrom 9:00, it was healthy'),
    {
      plain: 'it fails\nCheck it.\nFrom 9:00, it was healthy',
      terminal: '`inxt app logs shop` shows why.',
    },
  )
})

function textOf(fault: Fault): string {
  const [what, meaning, hint] = fault.responseLines()
  return errorText({ what, meaning, hint })
}

test('an error omits the standard meaning of its code', () => {
  for (const code of Object.keys(faultCodes) as FaultCode[])
    assert.equal(textOf(new Fault(code, 'It failed.', { hint: 'Fix it.' })), 'It failed.\nFix it.')
})

test('restore commands stay together after a hint that ends in a command', () => {
  const changes = new DataChanges()
  changes.add(
    ['main got 2.sql'],
    ['main', 'orders'].map(database => ({ database, id: '1' })),
  )
  const fault = new Fault('publish/broken', 'It failed.', { hint: 'Renew it: inxt name renew shop' })
  const { plain, terminal } = splitAdvice(textOf(changes.explained(fault, 'shop') as Fault))
  assert.match(plain, /\nRenew it. The Databases tab lists the restore points.$/)
  assert.equal(terminal.match(/inxt db restore shop/g)!.length, 2)
})

test('a failure after a migration says that the data has changed, and where to restore it', () => {
  const points = ['main', 'orders'].map(database => ({ database, id: '2027-01-02T10:00:00.000Z' }))
  for (const liveState of ['The live site works.', `${brokenSiteText}.`])
    for (const count of [0, 1, 2]) {
      const changes = Object.assign(new DataChanges(), { liveState })
      changes.add(['main got 2.sql'], points.slice(0, count))
      const fault = new Fault('publish/broken', '/ answers 500', { hint: 'Fix it, or use --skip-trial.' })
      const { plain, terminal } = splitAdvice(textOf(changes.explained(fault, 'shop') as Fault))
      assert.doesNotMatch(plain, /inxt|--|To return/)
      for (const part of [`has changed: main got 2.sql. ${liveState}`, 'Fix it.', 'The Databases tab'])
        assert.ok(plain.includes(part), plain)
      assert.equal(terminal.match(/inxt db restore shop/g)!.length, Math.max(1, count))
    }
})

test('the warnings before a removal keep their facts in view, and no command', () => {
  const names = ['example.org']
  const plan = {
    member: { name: 'ada', role: 'publisher' },
    signedDomains: names,
    expiringZones: [{ name: 'example.org', endsAtS: null }],
    exposure: { secrets: [], signedDomains: names, keys: [], members: [], unread: [] },
    knownSecrets: {
      secrets: [],
      signedDomains: names,
      unread: [],
      recoveryKeys: [{ id: 'one', name: 'cdn.example.net' }],
    },
    unreadSites: names,
    unreadDomains: names,
    followedKeys: names,
    linkedDevices: names,
    earlierEdges: names,
    liveVersions: [],
  } as never
  const wording = { list: String, time: String }
  const warnings = [...teamWarnings(plan, wording), ...inheritanceWarnings(plan, 'ada', wording)]
  const plain = warnings.map(text => splitAdvice(text).plain).join('\n')
  assert.doesNotMatch(plain, /inxt|--|folder/)
  assert.match(
    plain,
    /lacks the DNSSEC keys.*keys on the computer of ada.*replace its keys after the removal.*recovery key/s,
  )
})
