#include "tests/support/dialect.hh"

#include "tests/support/no_responders.hh"

// Rows that close the connection end with the byte at which the broker can know it.
namespace wirebird::support {
namespace {

using enum then;

const std::string unknown_operation = "-ERR 'Unknown Protocol Operation'\r\n";
const std::string too_long = "-ERR 'maximum control line exceeded'\r\n";
const std::string too_large = "-ERR 'Maximum Payload Violation'\r\n";
const std::string block = "NATS/1.0\r\nBar: Baz\r\n\r\n";

std::vector<dialect_row> lexing_rows() {
  return {
      {"any case and blanks", ordinary, "sub\t foo \t1 \r\npub foo  2\r\nhi\r\n",
       "MSG foo 1 2\r\nhi\r\n"},
      {"UNSUB without a blank", ordinary, "UNSUB\r", unknown_operation, closes},
      {"line feed alone ends a line", ordinary, "SUB foo 1\nPING\n", "PONG\r\n"},
      {"payload must end with CR LF", ordinary, "PUB foo 2\r\nhi\n", unknown_operation, closes},
      {"payload longer than said", ordinary, "PUB foo 2\r\nhiX", unknown_operation, closes},
      {"CR without LF behind the payload", ordinary, "PUB foo 2\r\nhi\rX", unknown_operation,
       closes},
      {"unknown verb", ordinary, "Z", unknown_operation, closes},
      {"empty line", ordinary, "\r", unknown_operation, closes},
      {"leading blank", ordinary, " ", unknown_operation, closes},
      {"wrong byte within a verb", ordinary, "SUBx", unknown_operation, closes},
      {"verb cut short", ordinary, "PU\r", unknown_operation, closes},
      {"route verb MSG", ordinary, "M", unknown_operation, closes},
      {"route verb RMSG", ordinary, "R", unknown_operation, closes},
      {"route verb LS+", ordinary, "L", unknown_operation, closes},
      {"NUL", ordinary, std::string(1, '\0'), unknown_operation, closes},
      {"junk after PING", ordinary, "PINGabc\r\n", "PONG\r\n"},
      {"junk after PING, mixed case", ordinary, "PiNgabc x\r\n", "PONG\r\n"},
      {"junk after PONG", ordinary, "PONGabc x\r\n", ""},
      {"+OK is ignored", ordinary, "+OK\r\n+ok what\r\n", ""},
      {"-ERR closes", ordinary, "-ERR why\r\n", "", closes},
      {"INFO is ignored", ordinary, "INFO {}\r\n", ""},
      {"INFO with bad JSON", ordinary, "INFO {\r\n", "", closes},
      {"payload bytes are not looked at", ordinary,
       "SUB foo 1\r\nPUB foo 9\r\n\r\nPING\r\n\0\r\n" + std::string("\0\r\n", 3) + "",
       "MSG foo 1 9\r\n\r\nPING\r\n" + std::string("\0\r\n", 3)},
      {"raw bytes in a subject", ordinary, "SUB \x01\xff\x0b 1\r\nPUB \x01\xff\x0b 1\r\na\r\n",
       "MSG \x01\xff\x0b 1 1\r\na\r\n"},
      {"a sid is any token", ordinary, "SUB foo a.b>c\r\nPUB foo 1\r\na\r\nUNSUB a.b>c\r\n",
       "MSG foo a.b>c 1\r\na\r\n"},
  };
}

std::vector<dialect_row> number_rows() {
  return {
      {"digits are echoed as sent", ordinary, "SUB foo 1\r\nPUB foo 0002\r\nhi\r\n",
       "MSG foo 1 0002\r\nhi\r\n"},
      {"nine digits", ordinary, "SUB foo 1\r\nPUB foo 000000002\r\nhi\r\n",
       "MSG foo 1 000000002\r\nhi\r\n"},
      {"ten digits", ordinary, "PUB foo 0000000002\r\n", "", closes},
      {"no size", ordinary, "PUB foo\r\n", "", closes},
      {"four arguments", ordinary, "PUB foo a b 1\r\n", "", closes},
      {"negative size", ordinary, "PUB foo -1\r\n", "", closes},
      {"signed size", ordinary, "PUB foo +1\r\n", "", closes},
      {"size in letters", ordinary, "PUB foo 1a\r\n", "", closes},
      {"size beyond 64 bits", ordinary, "PUB foo 18446744073709551618\r\n", "", closes},
      {"SUB without sid", ordinary, "SUB foo\r\n", "", closes},
      {"SUB with four arguments", ordinary, "SUB foo a b 1\r\n", "", closes},
      {"UNSUB without sid", ordinary, "UNSUB \r\n", "", closes},
      {"UNSUB with three arguments", ordinary, "UNSUB 1 2 3\r\n", "", closes},
      {"HPUB without total", ordinary, "HPUB foo 2\r\n", "", closes},
      {"HPUB with headers beyond total", ordinary, "HPUB foo 5 4\r\n", "", closes},
      {"HPUB with a bad number", ordinary, "HPUB foo x 4\r\n", "", closes},
  };
}

std::vector<dialect_row> limit_rows() {
  const std::string mega(1048576, 'm');
  const std::string line(4096, 'a');
  const std::string name(4094, 'n');
  return {
      {"one byte too many", ordinary, "PUB foo 1048577\r\n", too_large, closes},
      {"the largest number", ordinary, "PUB foo 999999999\r\n", too_large, closes},
      {"headers count", ordinary, "HPUB foo 22 1048577\r\n", too_large, closes},
      {"exactly the limit", ordinary, "SUB foo 1\r\nPUB foo 1048576\r\n" + mega + "\r\n",
       "MSG foo 1 1048576\r\n" + mega + "\r\n"},
      {"an unfinished line of 4097 bytes", ordinary, "SUB " + line + "a", too_long, closes},
      {"exactly 4096 bytes", ordinary, "SUB " + name + " 1\r\n", ""},
      {"leading blanks are not counted", ordinary, "SUB     " + name + " 1\r\n", ""},
      {"a long publish line", ordinary, "PUB " + line + "a", too_long, closes},
      {"PING has no limit", ordinary, "PING" + line + line + "\r\n", "PONG\r\n"},
  };
}

std::vector<dialect_row> subject_rows() {
  return {
      {"empty token, and the sid is free", ordinary,
       "SUB foo..bar 7\r\nSUB foo 7\r\nPUB foo 2\r\nhi\r\n",
       "-ERR 'Invalid Subject'\r\nMSG foo 7 2\r\nhi\r\n"},
      {"leading dot", ordinary, "SUB .foo 1\r\n", "-ERR 'Invalid Subject'\r\n"},
      {"trailing dot", ordinary, "SUB foo. 1\r\n", "-ERR 'Invalid Subject'\r\n"},
      {"inner full wildcard", ordinary, "SUB foo.>.bar 1\r\n", "-ERR 'Invalid Subject'\r\n"},
      {"publish with an empty token", ordinary, "SUB > 1\r\nPUB foo..bar 2\r\nhi\r\n", ""},
      {"publish with an empty token, pedantic", pedantic, "SUB > 1\r\nPUB foo..bar 2\r\nhi\r\n",
       "-ERR 'Invalid Publish Subject'\r\n", stays_open, true},
      {"publish with an empty token at an end", ordinary,
       "SUB > 1\r\nPUB .a 0\r\n\r\nPUB a. 0\r\n\r\n", ""},
      {"publish to a wildcard is literal", ordinary,
       "SUB foo.* 1\r\nSUB foo.bar 2\r\nPUB foo.* 2\r\nhi\r\n", "MSG foo.* 1 2\r\nhi\r\n"},
      {"publish to a wildcard, pedantic", pedantic, "SUB foo.* 1\r\nPUB foo.* 2\r\nhi\r\n",
       "-ERR 'Invalid Publish Subject'\r\nMSG foo.* 1 2\r\nhi\r\n", stays_open, true},
      {"star within a token is literal", ordinary,
       "SUB foo* 1\r\nSUB >x 2\r\nPUB foo* 0\r\n\r\nPUB foox 0\r\n\r\n", "MSG foo* 1 0\r\n\r\n"},
      {"greater-than within a token is literal", ordinary,
       "SUB >x 2\r\nPUB >x 0\r\n\r\nPUB y 0\r\n\r\n", "MSG >x 2 0\r\n\r\n"},
      {"full wildcard wants a token", ordinary, "SUB foo.> 1\r\nPUB foo 0\r\n\r\n", ""},
      {"full wildcard takes many", ordinary, "SUB foo.> 1\r\nPUB foo.a.b.c 0\r\n\r\n",
       "MSG foo.a.b.c 1 0\r\n\r\n"},
      {"star takes exactly one", ordinary,
       "SUB *.b 1\r\nPUB a.b 0\r\n\r\nPUB b 0\r\n\r\nPUB a.b.c 0\r\n\r\n", "MSG a.b 1 0\r\n\r\n"},
      {"subjects are case-sensitive", ordinary, "SUB foo 1\r\nPUB Foo 0\r\n\r\n", ""},
      {"replies are not checked", ordinary, "SUB foo 1\r\nPUB foo a..> 0\r\n\r\n",
       "MSG foo 1 a..> 0\r\n\r\n"},
  };
}

std::vector<dialect_row> subscription_rows() {
  const std::string two = "PUB foo 1\r\na\r\nPUB foo 1\r\nb\r\n";
  const std::string got_two = "MSG foo 1 1\r\na\r\nMSG foo 1 1\r\nb\r\n";
  return {
      {"a duplicate sid is ignored", ordinary,
       "SUB foo 1\r\nSUB bar 1\r\nPUB foo 1\r\na\r\nPUB bar 1\r\nb\r\n", "MSG foo 1 1\r\na\r\n"},
      {"maximum counts what came before", ordinary, "SUB foo 1\r\n" + two + "UNSUB 1 3\r\n" + two,
       got_two + "MSG foo 1 1\r\na\r\n"},
      {"maximum already reached", ordinary, "SUB foo 1\r\n" + two + "UNSUB 1 2\r\n" + two, got_two},
      {"maximum zero", ordinary, "SUB foo 1\r\n" + two + "UNSUB 1 0\r\n" + two, got_two},
      {"maximum not a number", ordinary, "SUB foo 1\r\n" + two + "UNSUB 1 x\r\n" + two, got_two},
      {"maximum of ten digits", ordinary, "SUB foo 1\r\n" + two + "UNSUB 1 0000000009\r\n" + two,
       got_two},
      {"a second maximum replaces the first", ordinary,
       "SUB foo 1\r\nUNSUB 1 1\r\nUNSUB 1 2\r\n" + two + two, got_two},
      {"plain UNSUB cancels a maximum", ordinary, "SUB foo 1\r\nUNSUB 1 9\r\nUNSUB 1\r\n" + two,
       ""},
      {"after the maximum the sid is free", ordinary,
       "SUB foo 1\r\nUNSUB 1 2\r\n" + two + "SUB foo 1\r\n" + two, got_two + got_two},
      {"unknown sid", ordinary, "UNSUB 99\r\n", ""},
      {"unknown sid, verbose", verbose, "UNSUB 99\r\n", "+OK\r\n"},
      {"duplicate sid, verbose", verbose, "SUB foo 1\r\nSUB bar 1\r\n", "+OK\r\n+OK\r\n"},
      {"verbose answers each operation", verbose,
       "SUB foo 1\r\nPUB foo 1\r\na\r\nUNSUB 1\r\nPING\r\n",
       "+OK\r\n+OK\r\nMSG foo 1 1\r\na\r\n+OK\r\nPONG\r\n"},
      {"verbose: no +OK for a failed SUB", verbose, "SUB foo. 1\r\n", "-ERR 'Invalid Subject'\r\n"},
      {"reply is passed on", ordinary, "SUB foo 1\r\nPUB foo in.box 1\r\na\r\n",
       "MSG foo 1 in.box 1\r\na\r\n"},
      {"echo off", echo_off, "SUB foo 1\r\nPUB foo 1\r\na\r\n", ""},
  };
}

std::vector<dialect_row> header_rows() {
  return {
      {"headers", ordinary, "SUB foo 2\r\nHPUB foo r 22 24\r\n" + block + "hi\r\n",
       "HMSG foo 2 r 22 24\r\n" + block + "hi\r\n"},
      {"headers without reply and payload", ordinary,
       "SUB foo 2\r\nhpub foo 22 22\r\n" + block + "\r\n", "HMSG foo 2 22 22\r\n" + block + "\r\n"},
      {"digits are echoed as sent", ordinary,
       "SUB foo 2\r\nHPUB foo 022 0024\r\n" + block + "hi\r\n",
       "HMSG foo 2 022 0024\r\n" + block + "hi\r\n"},
      {"the block is not looked at", ordinary, "SUB foo 5\r\nHPUB foo 2 4\r\nabhi\r\n",
       "HMSG foo 5 2 4\r\nabhi\r\n"},
      {"no header bytes: a plain message", ordinary, "SUB foo 1\r\nHPUB foo 0 2\r\nhi\r\n",
       "MSG foo 1 2\r\nhi\r\n"},
      {"headers that were not agreed", plain, "HPUB foo 22 24\r\n", "", closes},
      {"headers before CONNECT", nothing, "HPUB foo 22 24\r\n", "", closes},
  };
}

std::vector<dialect_row> no_responder_rows() {
  return {
      {"no subscriber gives a 503", ordinary, "SUB _INBOX.* 5\r\nPUB none _INBOX.1 0\r\n\r\n",
       no_responders_for("none", "_INBOX.1 5")},
      {"a queue subscription gets no 503", ordinary,
       "SUB _INBOX.* q 5\r\nPUB none _INBOX.1 0\r\n\r\n", ""},
      {"a client that did not ask gets no 503", plain,
       "SUB _INBOX.* 5\r\nPUB none _INBOX.1 0\r\n\r\n", ""},
      {"a message without reply gives no 503", ordinary, "SUB _INBOX.* 5\r\nPUB none 0\r\n\r\n",
       ""},
      {"without a subscribed inbox there is no 503", ordinary, "PUB none _INBOX.1 0\r\n\r\n", ""},
      {"no subscriber gives a 503, with headers", ordinary,
       "SUB _INBOX.* 5\r\nHPUB none _INBOX.1 22 22\r\n" + block + "\r\n",
       no_responders_for("none", "_INBOX.1 5")},
      {"a subscriber gets the request", ordinary,
       "SUB _INBOX.* 5\r\nSUB svc 6\r\nPUB svc _INBOX.1 0\r\n\r\n", "MSG svc 6 _INBOX.1 0\r\n\r\n"},
      {"an own subscription without echo is no responder", echo_off,
       "SUB foo 1\r\nSUB in 3\r\nPUB foo in 1\r\na\r\n", no_responders_for("foo", "in 3")},
  };
}

std::vector<dialect_row> connect_rows() {
  return {
      {"verbose is the default", nothing, "CONNECT {}\r\nPING\r\n", "+OK\r\nPONG\r\n"},
      {"without CONNECT", nothing, "SUB foo 1\r\nPUB foo 2\r\nhi\r\n",
       "+OK\r\n+OK\r\nMSG foo 1 2\r\nhi\r\n"},
      {"a second CONNECT changes what it names", plain,
       "CONNECT {\"echo\":false}\r\nSUB a 1\r\nPUB a 0\r\n\r\nPING\r\n"
       "CONNECT {\"verbose\":true}\r\nUNSUB 1\r\n",
       "PONG\r\n+OK\r\n+OK\r\n"},
      {"the first answer is PONG", nothing, "CONNECT {\"verbose\":false}\r\nPING\r\n", "PONG\r\n"},
      {"blanks around the object", nothing, "CONNECT \t {\"verbose\":false} \r\nPING\r\n",
       "PONG\r\n"},
      {"no blank before the object", nothing, "CONNECT{\"verbose\":false}\r\nPING\r\n", "PONG\r\n"},
      {"keys in any case, unknown keys, null", nothing,
       "CONNECT {\"VERBOSE\":false,\"x\":[1,{\"y\":2}],\"echo\":null}\r\nPING\r\n", "PONG\r\n"},
      {"protocol 2", nothing, "CONNECT {\"verbose\":false,\"protocol\":2}\r\n",
       "-ERR 'invalid client protocol'\r\n", closes},
      {"protocol -1", nothing, "CONNECT {\"verbose\":false,\"protocol\":-1}\r\n",
       "-ERR 'invalid client protocol'\r\n", closes},
      {"no responders without headers", nothing,
       "CONNECT {\"verbose\":false,\"no_responders\":true}\r\n",
       "-ERR 'no responders requires headers support'\r\n", closes},
      {"malformed JSON", nothing, "CONNECT {\"verbose\":false\r\n", "", closes},
      {"wrong type", nothing, "CONNECT {\"verbose\":\"no\"}\r\n", "", closes},
      {"no object", nothing, "CONNECT []\r\n", "", closes},
      {"a new account may not be asked for", nothing,
       "CONNECT {\"verbose\":false,\"new_account\":true}\r\n", "-ERR 'Authorization Violation'\r\n",
       closes},
      {"an account may not be chosen", nothing, "CONNECT {\"verbose\":false,\"account\":\"A\"}\r\n",
       "-ERR 'Authorization Violation'\r\n", closes},
  };
}

std::vector<dialect_row> reserved_name_rows() {
  return {
      {"publish to _GR_.", ordinary, "PUB _GR_.x 1\r\na\r\n",
       "-ERR 'Permissions Violation for Publish to \"_GR_.x\"'\r\n"},
      {"reply to _R_.", ordinary, "PUB foo _R_.x 1\r\na\r\n",
       "-ERR 'Permissions Violation for Publish with Reply of \"_R_.x\"'\r\n"},
      {"publish to the bare prefix _GR_.", verbose, "PUB _GR_. 1\r\nx\r\n", "+OK\r\n"},
      {"reply to the bare prefix _GR_.", verbose, "PUB a _GR_. 0\r\n\r\n", "+OK\r\n"},
      {"reply to the bare prefix $JS.ACK.", verbose, "PUB a $JS.ACK. 0\r\n\r\n", "+OK\r\n"},
      {"reply to the bare prefix _R_.", verbose, "PUB a _R_. 0\r\n\r\n",
       "-ERR 'Permissions Violation for Publish with Reply of \"_R_.\"'\r\n"},
      {"subscribe to _GR_.", verbose, "SUB _GR_.> 1\r\n", "+OK\r\n"},
      {"reply to $JS.ACK.", ordinary, "PUB foo $JS.ACK.x 1\r\na\r\n",
       "-ERR 'Permissions Violation for Publish with Reply of \"$JS.ACK.x\"'\r\n"},
      {"queue _sys_", ordinary, "SUB foo _sys_ 1\r\n",
       "-ERR 'Permissions Violation for Subscription to \"foo\" using queue \"_sys_\"'\r\n"},
      {"$SYS. is an ordinary subject", ordinary, "SUB $SYS.x 1\r\nPUB $SYS.x 1\r\na\r\n",
       "MSG $SYS.x 1 1\r\na\r\n"},
  };
}

}  // namespace

const std::vector<dialect_section>& dialect() {
  static const std::vector<dialect_section> sections = {
      {"lexing", lexing_rows},
      {"numbers", number_rows},
      {"limits", limit_rows},
      {"subjects", subject_rows},
      {"subscriptions", subscription_rows},
      {"headers", header_rows},
      {"no_responders", no_responder_rows},
      {"connect", connect_rows},
      {"reserved_names", reserved_name_rows},
  };
  return sections;
}

}  // namespace wirebird::support
