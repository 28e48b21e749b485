// Parses JSON from outside. JSON.parse reads any depth, but JSON.stringify and the copy to another thread overflow the
// stack at a few thousand levels.

import { Fault, type FaultCode } from './fault.ts'

const depthMax = 256

/** Throws a Fault that names `subject`. */
export function jsonValue(text: string, code: FaultCode, subject: string): unknown {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw new Fault(code, `${subject} is not JSON`)
  }
  if (text.length > 2 * depthMax && isDeeper(value, depthMax))
    throw new Fault(code, `${subject} is nested more than ${depthMax} levels deep`)
  return value
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  const members = Array.isArray(value) ? value : Object.values(value)
  return levels === 0 || members.some(member => isDeeper(member, levels - 1))
}
