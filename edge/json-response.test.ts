import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgeApi } from '../base/api/edge.ts'
import { readResponse } from '../base/api/response.ts'
import { Fault, type FaultCode, faultCodes } from '../base/fault.ts'
import { faultJson } from './json-response.ts'

const bodyOf = (fault: Fault): string => Buffer.from(faultJson(fault).body as Uint8Array).toString()

test('no error of a route speaks of the command line or its options', () => {
  for (const code of Object.keys(faultCodes) as FaultCode[])
    assert.doesNotMatch(bodyOf(new Fault(code, 'what')), /command line| --\w/, code)
})

test('the meaning and the hint of one occurrence reach the client', () => {
  const texts = { meaning: 'It means this.', hint: 'Try that.' }
  const body = bodyOf(new Fault('input/invalid', 'what', texts))
  assert.throws(() => readResponse(edgeApi.why, 'edge', 400, body), texts)
})
