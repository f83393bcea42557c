package io.quorate.client;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Pattern;

/** Reads an unencrypted private key. The JDK knows only PKCS #8, but cert-manager and others write PKCS #1 or SEC 1. */
final class PemKey {
  static final Pattern BLOCK =
      Pattern.compile("-----BEGIN (RSA |EC |)PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END \\1PRIVATE KEY-----");
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_ZERO = {2, 1, 0};

  private PemKey() {}

  /** Throws unless the text has the private key that belongs to the public key. */
  static PrivateKey parse(String text, PublicKey publicKey) throws GeneralSecurityException {
    var block = BLOCK.matcher(text);
    if (!block.find()) {
      throw new InvalidKeyException("the file has no unencrypted PEM key");
    }
    byte[] der;
    try {
      der = Base64.getMimeDecoder().decode(block.group(2));
    } catch (IllegalArgumentException e) {
      throw new InvalidKeyException("the key is not valid Base64");
    }
    if (!block.group(1).isEmpty()) {
      // PKCS #8 is the same key after a version and the algorithm identifier (RFC 5208, section 5).
      der = encode(SEQUENCE, VERSION_ZERO, algorithmOf(publicKey), encode(OCTET_STRING, der));
    }
    PrivateKey key = KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(der));
    checkPair(key, publicKey);
    return key;
  }

  private static void checkPair(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
    String algorithm = switch (key.getAlgorithm()) {
      case "RSA" -> "SHA256withRSA";
      case "EC" -> "SHA256withECDSA";
      default -> key.getAlgorithm();
    };
    var signature = Signature.getInstance(algorithm);
    signature.initSign(key);
    signature.update(VERSION_ZERO);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(VERSION_ZERO);
    if (!signature.verify(signed)) {
      throw new InvalidKeyException("the key does not match the certificate");
    }
  }

  /** Returns the first element of the SubjectPublicKeyInfo. For RSA and named curves, its length takes one byte. */
  private static byte[] algorithmOf(PublicKey key) {
    byte[] info = key.getEncoded();
    int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
    return Arrays.copyOfRange(info, start, start + 2 + (info[start + 1] & 0x7f));
  }

  /** Encodes a DER element of less than 64 KiB. */
  private static byte[] encode(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
