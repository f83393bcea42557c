import unittest

from quorate._instance import Instance, is_loopback, is_valid_address, is_wildcard

VALID = """
    10.0.0.5 localhost web-1.prod.svc. my_host münchen.example
    ::1 [::1] 2001:DB8::80 ::ffff:10.0.0.5 fe80::1%eth0
"""
INVALID = """
    http://10.0.0.5 10.0.0.5:8080 web:80 [::1]:80 http://[::1] 10.0.0.5:80:80 :80
    web/api 10.0.0.0/8 me@web 10.0.0.256 8080 a..b -web [web] $HOST
"""


class AddressTest(unittest.TestCase):
    def test_only_host_names_and_ip_addresses_are_valid(self):
        self.assertEqual([each for each in (VALID + INVALID).split() if is_valid_address(each)], VALID.split())

    def test_wildcard_and_loopback_addresses_are_recognized(self):
        for expected, addresses in {
            (True, False): "0.0.0.0 :: [::] 0:0:0:0:0:0:0:0 ::ffff:0.0.0.0",
            (False, True): "127.0.0.1 127.8.9.1 ::1 [::1] ::ffff:127.0.0.1 localhost LocalHost. web.localhost",
            (False, False): "10.0.0.0 fd77::1 127.example.com notlocalhost localhost.example.com",
        }.items():
            for each in addresses.split():
                self.assertEqual((is_wildcard(each), is_loopback(each)), expected, each)

    def test_an_ipv6_address_gets_one_pair_of_brackets(self):
        self.assertEqual([Instance("prod/web", each, 80).authority for each in ("::1", "[::1]")], ["[::1]:80"] * 2)
