/** Reads an invitation from a prompt or a pipe. It is never an argument, which other users could see. */
import { type Invitation, parseInvitation } from '../core/hosts/invitation.ts'
import { readValueFile } from './input.ts'
import { interruptible } from './interrupt.ts'
import { askSecret } from './question.ts'
import type { Screen } from './screen.ts'

/** @throws {CommandError} */
export async function readInvitation(purpose: Invitation['purpose'], { io }: Screen): Promise<Invitation> {
  const text =
    io.stdin.isTTY === true
      ? await askSecret('invitation', io, { hint: 'nothing was changed' })
      : await interruptible((signal) => readValueFile('-', io, signal))
  return parseInvitation(text.reveal(), purpose)
}
