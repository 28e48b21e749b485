import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noise } from '../dag/testing-dags.ts'
import { VerifiedChecksums } from './verified-checksums.ts'

const bytes = noise(1, 10_000)
const version = { inode: 7, sizeBytes: bytes.length, changedAt: 1_766_000_000_000.25 }
const [accept, refuse] = [() => true, () => false]

test('bytes that one thread has verified need no hash in another', () => {
  const one = new VerifiedChecksums()
  assert.equal(one.check('a', bytes, version, refuse), false)
  assert.equal(one.check('a', bytes, version, refuse), false)
  assert.equal(one.check('a', bytes, version, accept), true)
  assert.equal(new VerifiedChecksums(one.memory).check('a', bytes, version, refuse), true)
})

test('a flipped bit, missing bytes, another block and another version of the file are hashed again', () => {
  const checksums = new VerifiedChecksums()
  checksums.check('a', bytes, version, accept)
  for (let at = 0; at < bytes.length; at += 97)
    assert.equal(checksums.check('a', bytes.with(at, bytes[at]! ^ 4), version, refuse), false)
  assert.equal(checksums.check('a', bytes.subarray(0, -1), version, refuse), false)
  assert.equal(checksums.check('a', new Uint8Array(0), version, refuse), false)
  assert.equal(checksums.check('b', bytes, version, refuse), false)
  assert.equal(checksums.check('a', bytes, { ...version, inode: 8 }, refuse), false)
  assert.equal(checksums.check('a', bytes, { ...version, changedAt: version.changedAt + 1 }, refuse), false)
})

test('a library of 100,000 blocks is hashed about once', () => {
  const checksums = new VerifiedChecksums()
  const small = bytes.subarray(0, 16)
  const keys = Array.from({ length: 100_000 }, (_, i) => `block ${i}`)
  for (const key of keys) checksums.check(key, small, version, accept)
  assert.ok(keys.filter(key => !checksums.check(key, small, version, refuse)).length < 500)
})
