/**
 * The part of the probe that computes keyed digests. They match `base/sensitive/fingerprint.ts`: HMAC-SHA-256 of JSON
 * text, with keys in code-unit order and numbers in ECMAScript format.
 */
export const DIGEST_PART: string = String.raw`
import hashlib, hmac, json, re
from decimal import Decimal

def number(value):
    if isinstance(value, int) and abs(value) <= 2**53:
        return str(value)
    sign, digits, exponent = Decimal(repr(float(value))).normalize().as_tuple()
    text = "".join(map(str, digits))
    if text == "0":
        return "0"
    point = len(text) + exponent
    if 0 < point <= 21:
        body = text.ljust(point, "0") if exponent >= 0 else text[:point] + "." + text[point:]
    elif -6 < point <= 0:
        body = "0." + "0" * -point + text
    else:
        mantissa = text[0] + ("." + text[1:] if len(text) > 1 else "")
        body = mantissa + ("e+" if point > 0 else "e-") + str(abs(point - 1))
    return ("-" if sign else "") + body

def string(value):
    text = json.dumps(value, ensure_ascii=False)
    return re.sub("[\ud800-\udfff]", lambda found: "\\u%04x" % ord(found.group()), text)

def canonical(value):
    if value is None or isinstance(value, bool):
        return json.dumps(value)
    if isinstance(value, (int, float)):
        return number(value)
    if isinstance(value, str):
        return string(value)
    if isinstance(value, list):
        return "[" + ",".join(map(canonical, value)) + "]"
    keys = sorted(value, key=lambda key: key.encode("utf-16-be", "surrogatepass"))
    return "{" + ",".join(string(key) + ":" + canonical(value[key]) for key in keys) + "}"

def digest(key, value):
    return hmac.new(bytes.fromhex(key), canonical(value).encode("utf-8"), hashlib.sha256).hexdigest()

def digests_of(key, kind, found):
    fields = {"value": found}
    if kind == "connection" and found is not None:
        names = ("conn_type", "description", "host", "login", "password", "schema", "port", "extra")
        fields = {name: getattr(found, name) for name in names}
        try:
            fields["extra"] = json.loads(found.extra, parse_constant=str)
        except (TypeError, ValueError):
            pass  # An extra that is not JSON is compared as it is.
    return {name: digest(key, value) for name, value in fields.items() if value not in (None, "", {})}
`
