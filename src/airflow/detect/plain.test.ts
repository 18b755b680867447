import { expect, it } from 'vitest'
import { isPlainValue } from './plain.ts'

it.each([
  5432,
  -0.5,
  true,
  '',
  '12.75',
  'monday',
  'eu-central-1',
  'COMPUTE_WH',
  'google_cloud_platform',
  'dailyReport',
  'The sales database, read only',
  '2026-01-31',
  'db2',
  'redis:6379',
  'orders.c9akciq32.us-east-1.rds.example.com',
  '10.0.0.7:5432',
  '[::1]:8200',
  '{"warn": 2, "regions": ["north", "south"]}',
  { retries: 3 },
])('accepts %j', (value) => expect(isPlainValue(value)).toBe(true))

it.each([
  'https://chat.example.com/hooks/madeUpK3m9Q8w7E6r5T4y3U2i1O0p',
  'https://example.com/short',
  'chat.example.com/hooks/abc',
  'example.com?key=abc',
  'app:madeup@example.com',
  '123456789:madeUpH9jK2',
  'Zq7kP2xW9',
  '9f86d081884c',
  'qwhzkdnfiwlapxmz',
  'qwhz kdnf iwla pxmz',
  '123e4567-e89b-12d3-a456-426614174000',
  'a3f9c2e17b8d40569e1fa3f9c2e17b8d.hooks.example.com',
  '4111111111111111',
  4111111111111111,
  'two\nlines',
  '{"hook": "https://example.com/abc"}',
  { hooks: [{ Zq7kP2xW9: true }] },
])('refuses %j', (value) => expect(isPlainValue(value)).toBe(false))
