import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, type FaultCode, faultCodes } from '../../base/fault.ts'
import { splitAdvice } from './terminal-advice.ts'

test('separates advice that names a command, an option or a variable', () => {
  for (const terminal of [
    'Check that this machine has HTTPS_PROXY set.',
    '`inxt sites` lists your sites.',
    'inxt name renew shop',
    'Run `timedatectl` on this server.',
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
    ['To withdraw it: inxt name hand-over shop none', ''],
    ['Follow it with: inxt app status shop', ''],
    ['Use --keys, or add --from-team.', ''],
  ] as const)
    assert.deepEqual(splitAdvice(terminal, true), { plain, terminal })
})

test('a warning of one sentence keeps its cause in view, without the command or option', () => {
  for (const [cause, advice] of [
    ['www A had a health check, which the export lacks', ': add one with `inxt domain dns add --check`'],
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
    'example.org: it is served from the records of `inxt domain dns`',
    'The function failed: INXT_KEY is undefined',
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
