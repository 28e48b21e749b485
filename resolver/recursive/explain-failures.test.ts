import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createFailureTexts } from './explain-failures.ts'
import { reasons } from './extended-dns-error.ts'
import { localResolution } from './responder.ts'

test('failures that a user can end are explained, until a name is answered again', () => {
  let isConnected = false
  const changes: (string | null)[] = []
  const { explain, read } = createFailureTexts({
    hasNetwork: () => isConnected,
    onChange: problem => changes.push(problem),
  })
  const fail = (code: number, text: string): string =>
    explain(localResolution(2, [], { ttlS: 5, source: '', reason: { code, text } })).reason!.text
  const silent = 'no server of the root gave a usable answer: no answer'
  assert.match(
    fail(reasons.noReachableAuthority, silent),
    /^this machine has no network connection \(no server/,
  )
  isConnected = true
  assert.match(fail(reasons.noReachableAuthority, silent), /^no root server answers: /)
  assert.match(fail(reasons.signatureExpired, 'com. the signature has expired'), /^the clock of this machine/)
  const own = 'www.example. the signature has expired'
  assert.equal(fail(reasons.signatureExpired, own), own)
  assert.match(read()!, /clock/)
  explain(localResolution(0, [], { ttlS: 5, source: 'a server' }))
  assert.equal(read(), null)
  assert.equal(changes.length, 4)
})
