package dev.sm.internal.routing.forward;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Client of a forwarded request, as the first instance saw it.
 *
 * @param scheme the scheme that the client used
 * @param server the host that the client requested
 * @param port the port that the client requested
 * @param host the host name of the client, or its address
 * @param certificates the certificates of the client, each in Base64
 * @param added the headers that only the forwarding adds, separated by commas
 * @param connection the {@code Connection} header of the client, or {@code ""}
 */
public record ClientView(String scheme, String server, int port, String address, String host, int remotePort,
		List<String> certificates, String added, String connection) {

	/** The part of {@link ForwardingInfo#MARGIN} that certificates may use. */
	private static final int MAX_CERTIFICATES_LENGTH = 5000;

	private static final int CERTIFICATES_FIELD = 8;

	/**
	 * Encodes the client's own certificate, and as many of its issuers as fit.
	 * @param chain the certificates, if there are any
	 * @return each in Base64
	 */
	public static List<String> encoded(@Nullable Object chain) {
		List<String> encoded = new ArrayList<>();
		int length = 0;
		for (X509Certificate certificate : (chain instanceof X509Certificate[] certificates) ? certificates
				: new X509Certificate[0]) {
			try {
				String text = Base64.getEncoder().encodeToString(certificate.getEncoded());
				length += text.length();
				if (!encoded.isEmpty() && length > MAX_CERTIFICATES_LENGTH) {
					break;
				}
				encoded.add(text);
			}
			catch (GeneralSecurityException ex) {
				throw new IllegalStateException("the client's certificate cannot be encoded", ex);
			}
		}
		return encoded;
	}

	/**
	 * Returns the certificates of the client.
	 * @return its own first, or {@code null} if it has none
	 * @throws GeneralSecurityException if one is invalid
	 */
	public X509Certificate @Nullable [] chain() throws GeneralSecurityException {
		if (this.certificates.isEmpty()) {
			return null;
		}
		CertificateFactory factory = CertificateFactory.getInstance("X.509");
		List<Certificate> chain = new ArrayList<>();
		for (String certificate : this.certificates) {
			chain.add(factory.generateCertificate(new ByteArrayInputStream(Base64.getDecoder().decode(certificate))));
		}
		return chain.toArray(X509Certificate[]::new);
	}

	/**
	 * Formats the client as lines. No field may contain a line break, because the client
	 * chooses some of them.
	 */
	String text() {
		return Stream
			.of(this.scheme, this.server, Integer.toString(this.port), this.address, this.host,
					Integer.toString(this.remotePort), this.added, this.connection, String.join(",", this.certificates))
			.map((field) -> field.replace('\n', ' '))
			.collect(Collectors.joining("\n"));
	}

	static ClientView parse(String text) {
		String[] fields = text.split("\n", -1);
		String certificates = fields[CERTIFICATES_FIELD];
		return new ClientView(fields[0], fields[1], Integer.parseInt(fields[2]), fields[3], fields[4],
				Integer.parseInt(fields[5]), certificates.isEmpty() ? List.of() : List.of(certificates.split(",")),
				fields[6], fields[7]);
	}

}
